package io.github.csihealth.examples.monitor.status.source.dump;

import java.util.regex.Pattern;

/** What begins at a line of saved terminal output. The first constant that matches decides. */
enum LineKind {
  BINARY(".*\\x00"),
  BLANK("[ \t]*(#|\r|\n|\\z)"),
  /** In the output of {@code kubectl cluster-info dump}. */
  LOGS("==== START logs for "),
  KUBECTL_ERROR(
      "error: |Error from server|Unable to connect to the server|The connection to the server"),
  /** Warnings of kubectl, shell prompts and headings. */
  REMARK(
      "[Ww]arning: |No resources found|Cluster info dumped|[IWEF]\\d{4} \\d\\d:|[$+>] |==|\\*\\*|----"),
  /** The default output of kubectl, {@code -o name} and {@code describe}. */
  SUMMARY("(NAMESPACE|NAME|LAST SEEN|EVENT)   |Name:   |[a-z][a-z0-9.]+/[a-z0-9.-]+\r?\n"),
  /** Unlike in KYAML, the first key is quoted. */
  JSON("\\s*[\\[{][\\s\\[{]*+([\"\\]}]|\\z)"),
  YAML("---|%YAML| *(\\[\\s*)?\\{| *- | *\"?[a-z]\\w*\"?:\\s"),
  OTHER("");

  private static final LineKind[] ALL = values();

  private final Pattern start;

  LineKind(String start) {
    this.start = Pattern.compile(start);
  }

  /** Classifies a line. The text begins at the start of that line, and may include later lines. */
  static LineKind of(CharSequence text) {
    for (LineKind kind : ALL) {
      if (kind.start.matcher(text).lookingAt()) {
        return kind;
      }
    }
    return OTHER;
  }

  /** Whether a document of this kind continues with this unindented line. */
  boolean continuesWith(CharSequence text) {
    char first = text.charAt(0);
    if (this == JSON && "{}[]\",".indexOf(first) >= 0) {
      return true;
    }
    LineKind next = of(text);
    return this == YAML
        && (next == YAML || next == BLANK || "}]-.?:<'".indexOf(first) >= 0)
        && next != REMARK;
  }
}
