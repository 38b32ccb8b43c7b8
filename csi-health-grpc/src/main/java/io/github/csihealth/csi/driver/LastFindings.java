package io.github.csihealth.csi.driver;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.github.csihealth.model.HealthReport;
import java.util.function.BinaryOperator;

/**
 * Repeats what a source found earlier while one of its checks fails. The kubelet replaces stored
 * conditions with those of a response, and ignores the entry that marks the response as incomplete.
 *
 * <p>Instances are thread-safe.
 *
 * @param <K> the key of what a report is about, such as a volume
 * @param <R> the type of the reports
 */
final class LastFindings<K, R extends HealthReport<?>> {
  /**
   * Bounds the memory. A volume that is deleted while it is unhealthy is never checked again, so
   * nothing else removes its entry.
   */
  private static final int MAX_VOLUMES = 10_000;

  private final Cache<K, R> unhealthy = CacheBuilder.newBuilder().maximumSize(MAX_VOLUMES).build();
  private final BinaryOperator<R> after;

  /**
   * Creates an empty history.
   *
   * @param after takes the current report and then the previous one, and returns the current report
   *     with the conditions to repeat
   */
  LastFindings(BinaryOperator<R> after) {
    this.after = after;
  }

  /**
   * Records a report, and returns it with the earlier conditions that a failed check must not
   * clear.
   */
  R recordAndRepeatEarlier(K key, R report) {
    if (report.isHealthy()) {
      forget(key);
    }
    if (report.faults().isEmpty()) {
      // The report is healthy or wholly unknown. A wholly unknown report fails the RPC, so the
      // caller keeps its stored conditions without any repetition.
      return report;
    }
    return unhealthy
        .asMap()
        .merge(key, report, (previous, current) -> after.apply(current, previous));
  }

  void forget(K key) {
    unhealthy.invalidate(key);
  }
}
