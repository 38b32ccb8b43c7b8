package io.github.csihealth.examples.monitor.status.source.dump;

import io.github.csihealth.examples.monitor.status.source.dump.DumpProblems.Level;
import java.io.IOException;
import java.util.Optional;

/** Reads the sections of one text file, and decides how much its unread parts matter. */
final class DumpFile {

  /** What a file is expected to contain. */
  enum Expectation {
    /** Kubernetes objects, because the user passed the file explicitly. */
    OBJECTS,
    /** JSON or YAML, going by the name of a file in a folder or archive. */
    DATA,
    NONE
  }

  private final String name;
  private final Expectation expectation;
  private final Sections text;
  private final ObjectScanner scanner;
  private final DumpProblems problems;
  private boolean hasProblem;
  private boolean isInText;

  DumpFile(
      String name,
      Expectation expectation,
      Sections text,
      ObjectScanner scanner,
      DumpProblems problems) {
    this.name = name;
    this.expectation = expectation;
    this.text = text;
    this.scanner = scanner;
    this.problems = problems;
  }

  void read() throws IOException {
    for (Optional<LineKind> next = text.next(); next.isPresent(); next = text.next()) {
      if (!readSection(next.get()) || (hasProblem && !mayHoldHealth())) {
        return;
      }
    }
    if (scanner.hasFailure()) {
      problems.add(Level.UNREADABLE, name, "an error response of the API server");
    } else if (scanner.hasOtherValues()) {
      boolean matters = expectation == Expectation.OBJECTS || scanner.hasObjects();
      problems.add(
          matters ? Level.UNREADABLE : Level.SKIPPED,
          name,
          "values that are not Kubernetes objects with a metadata.name");
    } else if (!scanner.hasObjects() && !hasProblem) {
      Level level =
          switch (expectation) {
            case OBJECTS -> Level.UNREADABLE;
            case DATA -> Level.GAP;
            case NONE -> Level.SKIPPED;
          };
      problems.add(level, name, "no objects");
    }
    if (scanner.budget.hasCut()) {
      String objects = String.join(", ", scanner.budget.cutObjects());
      problems.add(
          scanner.hasObjects() ? Level.GAP : Level.SKIPPED,
          name,
          "an object has more than "
              + ValueBudget.MAX_VALUES
              + " values, so the list or map in which they were exceeded was left out"
              + (objects.isEmpty() ? "" : ", and the health of " + objects + " is unknown"));
    }
    if (scanner.lacksPages()) {
      problems.add(Level.GAP, name, "a list is continued on a page that is not in this file");
    }
  }

  /** Returns whether the rest of the file can be read. */
  private boolean readSection(LineKind kind) throws IOException {
    int line = text.line();
    if (kind == LineKind.JSON || kind == LineKind.YAML) {
      isInText = false;
      ValueStream values =
          kind == LineKind.JSON
              ? new JsonStream(text, scanner.budget)
              : new YamlStream(text, scanner.budget);
      try {
        scanner.scan(values);
        return true;
      } catch (UnreadableException e) {
        unreadable(line + values.line(), e.getMessage() + ", so the rest was not read");
        return false;
      }
    }
    switch (kind) {
      case LOGS -> {
        problems.add(Level.SKIPPED, name, "container logs");
        text.skipLogs();
      }
      case REMARK -> problems.add(Level.SKIPPED, name + ":" + line, "a warning, prompt or heading");
      case KUBECTL_ERROR -> unreadable(line, "an error message of kubectl");
      case SUMMARY -> skipText(line, "kubectl output without -o json or -o yaml has no health");
      case OTHER -> skipText(line, "not JSON or YAML");
      case BINARY -> {
        unreadable(line, "binary data other than gzip, tar or zip; extract it first");
        return false;
      }
      default -> {}
    }
    text.skipLine();
    return true;
  }

  /** Skips a line of plain text. Only the first of consecutive lines is reported. */
  private void skipText(int line, String cause) {
    if (!isInText) {
      unreadable(line, cause);
    }
    isInText = true;
  }

  private void unreadable(int line, String cause) {
    hasProblem = true;
    problems.add(mayHoldHealth() ? Level.UNREADABLE : Level.SKIPPED, name + ":" + line, cause);
  }

  private boolean mayHoldHealth() {
    return expectation != Expectation.NONE || scanner.hasObjects();
  }
}
