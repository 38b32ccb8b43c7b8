package io.github.csihealth.testkit.contract;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.contract.Step.Kind;
import io.github.csihealth.testkit.internal.outage.Outage;
import java.util.List;
import java.util.stream.Stream;

/** The histories of each named test of a {@link ControllerContract}. */
final class Scenarios {
  private Scenarios() {}

  /** Each outage has a history of its own, so that a failure shows only the one that matters. */
  static List<History> of(ContractRule rule, ContractOptions options) {
    List<History> outages =
        Outage.all().stream()
            .map(outage -> Step.of(outage, options.conditions))
            .filter(step -> step.kind().rule == rule)
            .map(step -> new History(List.of(step)))
            .toList();
    return outages.isEmpty() ? List.of(singleHistory(rule, options)) : outages;
  }

  private static History singleHistory(ContractRule rule, ContractOptions options) {
    List<VolumeHealthCondition> none = List.of();
    var one = options.conditions.subList(0, 1);
    var other = options.conditions.subList(1, 2);
    var several = options.conditions.stream().limit(options.maxConditions).toList();
    Step fails = step(Kind.REPORT, one);
    Step old = step(Kind.EXISTING, one);
    Step secondFails = new Step(Kind.REPORT, "b", List.of(Iterables.getLast(options.conditions)));
    Step thirdFails = new Step(Kind.REPORT, "c", other);
    Step fourthFails = new Step(Kind.REPORT, "d", one);
    Step fourthRecovers = new Step(Kind.RECOVERY_BESIDE_GAPS, "d", none);
    return new History(
        switch (rule) {
          case REPORTS_ARE_STORED ->
              List.of(
                  step(Kind.REPORT, several),
                  secondFails,
                  new Step(
                      Kind.REPORT, "c", History.withMessage(one, "Pfad \"C:\\ä\" is 100% <down>")));
          case REPORTS_REPLACE_CONDITIONS ->
              Stream.concat(
                      Stream.of(step(Kind.REPORT, several)),
                      options.conditions.stream().map(each -> step(Kind.REPORT, List.of(each))))
                  .toList();
          case RECOVERY_CLEARS_CONDITIONS ->
              List.of(
                  fails,
                  step(Kind.REPORT, none),
                  fails,
                  step(Kind.HEALTHY_LISTED, none),
                  fails,
                  secondFails,
                  fourthFails,
                  fourthRecovers);
          case UNCHANGED_HEALTH_IS_NOT_WRITTEN -> List.of(fails, fails);
          case ORDER_IS_NO_CHANGE ->
              List.of(step(Kind.REPORT, several), step(Kind.REPORT, Lists.reverse(several)));
          case TRANSITIONS_MOVE_THE_TIME ->
              List.of(
                  old,
                  step(Kind.REPORT, several),
                  new Step(Kind.EXISTING, "b", several),
                  new Step(Kind.REPORT, "b", other));
          case ONLY_TRANSITIONS_MOVE_THE_TIME, NEW_MESSAGES_ARE_STORED ->
              List.of(old, step(Kind.REPORT, History.withMessage(one, "m2")));
          case FAILED_RPCS_CLEAR_NOTHING ->
              List.of(
                  fails,
                  step(Kind.OUTAGE, one),
                  step(Kind.NOT_FOUND, one),
                  step(Kind.GAP_NOT_FOUND, one),
                  step(Kind.BROKEN_LIST, one),
                  step(Kind.EXPIRED_TOKEN, one),
                  secondFails,
                  thirdFails,
                  new Step(Kind.SHIFTED_AND_BROKEN, "d", one));
          case ALL_PAGES_ARE_READ ->
              List.of(
                  step(Kind.PAGED, one), step(Kind.EXPIRED_TOKEN, one), step(Kind.REPORT, other));
          case ONE_ABSENCE_IS_NO_RECOVERY ->
              List.of(
                  fails,
                  step(Kind.GAP, one),
                  step(Kind.GAP, one),
                  secondFails,
                  thirdFails,
                  step(Kind.SKIPPED_IN_TURN, one),
                  fourthFails,
                  fourthRecovers,
                  new Step(Kind.SHIFTED, "d", one),
                  step(Kind.SKIPPED_WHILE_SHARED, one),
                  step(Kind.SKIPPED_AT_START, one));
          case FAILED_LISTS_RESET_ABSENCES ->
              List.of(
                  fails, secondFails, thirdFails, new Step(Kind.SKIPPED_AROUND_BROKEN, "d", one));
          case RECOVERY_NEEDS_NO_GET ->
              List.of(
                  fails, secondFails, fourthFails, new Step(Kind.RECOVERY_WITHOUT_GET, "d", none));
          case DRIVERS_WITHOUT_LIST_ARE_POLLED ->
              List.of(step(Kind.GET_ONLY, one), step(Kind.NOT_FOUND, one), step(Kind.REPORT, none));
          case UNKNOWN_IS_NOT_HEALTHY -> List.of(fails, step(Kind.UNKNOWN, one));
          case UNKNOWN_STATUSES_ARE_TOLERATED -> List.of(step(Kind.MIXED, one));
          case ONLY_THE_BOUND_PVC_GETS_HEALTH -> List.of(fails, step(Kind.LOOKALIKES, one));
          case RECREATED_PVCS_GET_THEIR_OWN_HEALTH ->
              List.of(
                  fails,
                  step(Kind.RECREATE, none),
                  fails,
                  step(Kind.RECREATE, one),
                  step(Kind.RECREATE_WITH_PV, other),
                  step(Kind.RECREATE_IN_WRITE, one));
          case FAILED_WRITES_ARE_RETRIED ->
              List.of(
                  step(Kind.CONFLICT, one),
                  step(Kind.LOST_RESPONSE, other),
                  step(Kind.SERVER_ERROR, none),
                  step(Kind.THROTTLED, one));
          case FAILURES_BLOCK_NO_OTHER_VOLUME ->
              List.of(
                  step(Kind.BROKEN_NEIGHBORS, one),
                  step(Kind.GET_ONLY, one),
                  step(Kind.BROKEN_NEIGHBORS, other));
          case OTHER_FIELDS_ARE_KEPT -> List.of(step(Kind.RESIZE, one));
          case STORED_HEALTH_IS_THE_BASELINE ->
              List.of(
                  old,
                  step(Kind.ERASE, one),
                  new Step(Kind.EXISTING, "b", one),
                  step(Kind.RESTART, none),
                  new Step(Kind.OUTDATED, "c", one));
          case DROPPED_WRITES_SLOW_DOWN -> List.of(step(Kind.GATE, one));
          case MESSAGES_ARE_RATE_LIMITED -> List.of(fails, step(Kind.CHATTER, one));
          case INVALID_REPORTS_ARE_REPAIRED -> List.of(step(Kind.INVALID, one));
          case WRITES_HAVE_A_PRECONDITION -> List.of(step(Kind.RECREATE_IN_WRITE, one));
          case OTHER_OBJECTS_ARE_TOLERATED -> List.of(step(Kind.OTHER_OBJECTS, one));
          case NAMESPACES_ARE_DISTINCT ->
              List.of(fails, step(Kind.NAMESAKES, other), step(Kind.REPORT, none));
          case SHARED_VOLUMES_REACH_EACH_PVC -> List.of(step(Kind.SHARED, one));
          case LATE_BINDINGS_ARE_FOLLOWED -> List.of(step(Kind.LATE_BINDING, one));
          case REPEATED_ENTRIES_ARE_TOLERATED -> List.of(step(Kind.REPEATED, several));
          case HUNG_RPCS_TIME_OUT ->
              List.of(
                  fails, step(Kind.HANG, one), step(Kind.GET_ONLY, one), step(Kind.HANG, other));
          case WATCHES_ARE_RESUMED ->
              List.of(fails, step(Kind.WATCH_ENDS, other), step(Kind.WATCH_EXPIRES, one));
          case ALL_API_PAGES_ARE_READ -> List.of(step(Kind.SHORT_PAGES, one));
          case FAILED_READS_ARE_RETRIED -> List.of(fails, step(Kind.READS_FAIL, other));
          case BINDINGS_ARE_MATCHED_BY_UID ->
              List.of(fails, step(Kind.STALE_BINDING, none), step(Kind.FOREIGN_BINDING, one));
          case ENDLESS_LISTS_ARE_ABANDONED ->
              List.of(fails, step(Kind.ENDLESS_LIST, one), step(Kind.REPORT, other));
          case HUNG_API_REQUESTS_TIME_OUT -> List.of(step(Kind.WRITE_HANGS, one));
          case EMPTY_RESPONSES_CLEAR_NOTHING ->
              List.of(
                  fails,
                  step(Kind.EMPTY_GET, one),
                  step(Kind.GET_ONLY, one),
                  step(Kind.EMPTY_GET, one));
          case ALL_VOLUMES_IN_USE_ARE_MONITORED -> List.of(step(Kind.ALL_VARIANTS, one));
          default -> throw new IllegalArgumentException(rule + " has no history of its own");
        });
  }

  private static Step step(Kind kind, List<VolumeHealthCondition> report) {
    return new Step(kind, "a", report);
  }
}
