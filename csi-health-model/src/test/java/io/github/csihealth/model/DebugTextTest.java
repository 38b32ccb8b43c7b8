package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A failed assertion must show why two values differ. */
class DebugTextTest {

  private static final StorageHealthCondition SLOW =
      new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", "");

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

  @Test
  void aConditionHasNoTimeBecauseMessagesQuoteIt() {
    assertThat(SLOW.since(Instant.EPOCH)).hasToString("StorageDegraded/Slow");
  }
}
