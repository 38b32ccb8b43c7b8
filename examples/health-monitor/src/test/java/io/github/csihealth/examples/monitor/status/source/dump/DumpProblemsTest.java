package io.github.csihealth.examples.monitor.status.source.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.status.source.dump.DumpProblems.Level;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DumpProblemsTest {

  /** A line names at most ten files. */
  @ParameterizedTest
  @CsvSource({"10, 'file-9, file-10: logs'", "12, 'file-10 and 2 more: logs'"})
  void aFileCountsOnceForEachCause(int files, String end) {
    var problems = new DumpProblems();
    for (int file = 1; file <= files; file++) {
      problems.add(Level.SKIPPED, "file-" + file, "logs");
      problems.add(Level.SKIPPED, "file-" + file, "logs");
    }
    problems.add(Level.SKIPPED, "file-1", "logs");

    assertThat(problems.lines(Level.SKIPPED)).singleElement().asString().endsWith(end);
  }
}
