package io.github.csihealth.examples.monitor.status.source.dump;

import java.util.regex.Pattern;

/** What begins at a line of saved terminal output. The first constant that matches decides. */
enum LineKind {

  /** A line with a NUL character. */
  BINARY(".*\\x00"),

  /** An empty line or a comment. */
  BLANK("[ \t]*(#|\r|\n|\\z)"),

  /** The start of a container's logs in the output of {@code kubectl cluster-info dump}. */
  LOGS("==== START logs for "),
  KUBECTL_ERROR(
      "error: |Error from server|Unable to connect to the server|The connection to the server"),

  /** A warning of kubectl, a klog line such as {@code W0102 15:04}, a shell prompt or a heading. */
  REMARK(
      "[Ww]arning: |No resources found|Cluster info dumped|[IWEF]\\d{4} \\d\\d:|[$+>] |==|\\*\\*|----"),
  /** The default output of kubectl, {@code -o name} and {@code describe}. */
  SUMMARY("(NAMESPACE|NAME|LAST SEEN|EVENT)   |Name:   |[a-z][a-z0-9.]+/[a-z0-9.-]+\r?\n"),

  /**
   * Opening brackets, followed by a quote, a closing bracket or the end. KYAML, kubectl's
   * flow-style YAML, also begins with a brace, but its first key is not quoted.
   */
  JSON("\\s*[\\[{][\\s\\[{]*+([\"\\]}]|\\z)"),

  /** A document marker or directive, a flow mapping, a list item, or a key with its colon. */
  YAML("---|%YAML| *(\\[\\s*)?\\{| *- | *\"?[a-z]\\w*\"?:\\s"),

  /** Any other line. */
  OTHER("");

  private static final LineKind[] ALL = values();

  /** The first characters of unindented lines within a JSON document. */
  private static final String JSON_LINE_STARTS = "{}[]\",";

  /**
   * The first characters of unindented lines within a YAML document, besides those that {@link
   * #YAML} matches.
   */
  private static final String YAML_LINE_STARTS = "}]-.?:<'";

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
    if (this == JSON) {
      return JSON_LINE_STARTS.indexOf(first) >= 0;
    }
    if (this != YAML) {
      return false;
    }
    LineKind next = of(text);
    if (next == REMARK) {
      return false; // Such as a heading of dashes.
    }
    return next == YAML || next == BLANK || YAML_LINE_STARTS.indexOf(first) >= 0;
  }
}
