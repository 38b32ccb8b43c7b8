package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A failed assertion must show why two values differ. */
class DebugTextTest {

  private static final StorageHealthCondition SLOW =
      new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", "");

  /** A status, a report and a diff that each have this condition. */
  private static List<Object> valuesWith(StorageHealthCondition condition) {
    var report = StorageHealthReport.of(condition);
    return List.of(
        new StorageHealthStatus(List.of(condition), /* isReportedHealthy= */ false, null),
        report,
        report.diff(StorageHealthReport.HEALTHY));
  }

  @Test
  void valuesPrintTheTimesThatTheyCompare() {
    assertThat(valuesWith(SLOW.since(Instant.EPOCH)))
        .map(Object::toString)
        .allMatch(text -> text.contains("[StorageDegraded/Slow since 1970-01-01T00:00:00Z]"));
  }

  @Test
  void aMissingTimeIsLeftOut() {
    assertThat(valuesWith(SLOW))
        .map(Object::toString)
        .allMatch(text -> text.contains("[StorageDegraded/Slow]"));
  }

  /** Its text is meant for messages to users, such as the problems of a report. */
  @Test
  void aConditionAloneDoesNotPrintItsTime() {
    assertThat(SLOW.since(Instant.EPOCH)).hasToString("StorageDegraded/Slow");
  }
}
