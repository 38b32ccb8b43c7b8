package io.github.csihealth.testkit.internal.reconciler;

import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates the values of volume health or of storage health, so that both share their rules. */
public interface HealthKind<C extends HealthCondition<C>> {

  /** Returns the conditions that a driver may report, unless the user limits them. */
  List<C> defaultPool();

  HealthReport<C> report(List<C> conditions);

  /** Returns a report with these conditions, combined with a check that has failed. */
  HealthReport<C> withFailedCheck(List<C> conditions);

  /** Returns a status whose last transition was at this time. */
  Health<C> status(List<C> conditions, @Nullable Instant time);

  Health<C> reportedHealthy(@Nullable Instant time);

  /** Returns a condition whose status no Kubernetes version has defined yet. */
  C unrecognized();

  /** Returns the condition with the name Unknown in place of that of an unrecognized status. */
  C withoutStatusText(C condition);

  VolumeHealthStatusType severityOf(C condition);

  /** Returns the conditions of a status as a driver would report them, without times. */
  List<C> conditionsOf(Health<C> status);

  /** Returns whether the status, or any of its conditions, lacks its transition time. */
  boolean lacksTime(Health<C> status);

  /** Returns the conditions and times of a status, for a failure message. */
  String describe(Health<C> status);

  /** Returns the health of an object on which none is stored. */
  default Health<C> absent() {
    return status(List.of(), /* time= */ null);
  }

  /** Returns the report of a check that has failed. */
  HealthReport<C> failedCheck();

  /** Returns a condition with the status {@code Unknown}, as Kubernetes v1.38 can store it. */
  default C unknown() {
    return failedCheck().conditions().getFirst();
  }

  /** Describes a transition time, as the end of a phrase in a failure message. */
  static String since(@Nullable Instant time) {
    if (time == null) {
      return " without a time";
    }
    return " since " + time;
  }
}
