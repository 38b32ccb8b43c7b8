package io.github.csihealth.csi.driver;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.github.csihealth.model.HealthReport;
import java.util.function.BinaryOperator;

/**
 * Repeats what a source found earlier while one of its checks fails. The kubelet replaces stored
 * conditions with those of a response, and ignores the entry that marks the response as incomplete.
 */
final class LastFindings<R extends HealthReport<?>> {
  /** A volume that is deleted while it is unhealthy is never checked again. */
  private static final int MAX_VOLUMES = 10_000;

  private final Cache<Object, R> unhealthy =
      CacheBuilder.newBuilder().maximumSize(MAX_VOLUMES).build();
  private final BinaryOperator<R> after;

  /** The function takes a report and the one before it. */
  LastFindings(BinaryOperator<R> after) {
    this.after = after;
  }

  /** The report to send. One that has no finding at all fails the RPC, which clears nothing. */
  R continued(Object volume, R report) {
    if (report.isHealthy()) {
      forget(volume);
    }
    return report.conditions().isEmpty()
        ? report
        : unhealthy.asMap().merge(volume, report, (last, next) -> after.apply(next, last));
  }

  void forget(Object volume) {
    unhealthy.invalidate(volume);
  }
}
