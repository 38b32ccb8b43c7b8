package io.github.csihealth.testkit.internal.history;

import static io.github.csihealth.testkit.contract.ContractRule.ALL_API_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.ALL_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.BINDINGS_ARE_MATCHED_BY_UID;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED;
import static io.github.csihealth.testkit.contract.ContractRule.DROPPED_WRITES_SLOW_DOWN;
import static io.github.csihealth.testkit.contract.ContractRule.EMPTY_RESPONSES_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.ENDLESS_LISTS_ARE_ABANDONED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_LISTS_RESET_ABSENCES;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_READS_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_WRITES_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILURES_BLOCK_NO_OTHER_VOLUME;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_API_REQUESTS_TIME_OUT;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_RPCS_TIME_OUT;
import static io.github.csihealth.testkit.contract.ContractRule.INVALID_REPORTS_ARE_REPAIRED;
import static io.github.csihealth.testkit.contract.ContractRule.LATE_BINDINGS_ARE_FOLLOWED;
import static io.github.csihealth.testkit.contract.ContractRule.MESSAGES_ARE_RATE_LIMITED;
import static io.github.csihealth.testkit.contract.ContractRule.NAMESPACES_ARE_DISTINCT;
import static io.github.csihealth.testkit.contract.ContractRule.ONE_ABSENCE_IS_NO_RECOVERY;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_THE_BOUND_PVC_GETS_HEALTH;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_OBJECTS_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.RECREATED_PVCS_GET_THEIR_OWN_HEALTH;
import static io.github.csihealth.testkit.contract.ContractRule.REPEATED_ENTRIES_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.SHARED_VOLUMES_REACH_EACH_PVC;
import static io.github.csihealth.testkit.contract.ContractRule.STORED_HEALTH_IS_THE_BASELINE;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_IS_NOT_HEALTHY;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_STATUSES_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.WATCHES_ARE_RESUMED;

import com.google.common.collect.ImmutableSet;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.contract.ContractRule;
import io.github.csihealth.testkit.internal.outage.Outage;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * One event of a history. Any sequence of steps is valid, so that shrinking can drop any of them.
 *
 * <p>There are three sorts of steps:
 *
 * <ul>
 *   <li>In most steps, the volume of {@code pvc} has the conditions of {@code report}, in that
 *       order.
 *   <li>Some steps only inject a fault, such as {@link Kind#CALLS_FAIL}, and do not serve {@code
 *       report}.
 *   <li>An {@linkplain #ofOutage outage} hits several PVCs of its own. Their volumes report the
 *       mildest or the worst condition of {@code report}.
 * </ul>
 *
 * @param pvc the name of the PVC, which is created healthy when it is first used
 * @param outage present if the kind is {@link Kind#DRIVER_OUTAGE} or {@link Kind#API_OUTAGE}
 */
public record Step(
    Kind kind, String pvc, List<VolumeHealthCondition> report, Optional<Outage> outage) {
  static final String FIRST_PVC = "a";
  static final String SECOND_PVC = "b";
  static final String THIRD_PVC = "c";
  static final String FOURTH_PVC = "d";

  /** The names that steps may give their PVCs. Paging gaps skip only the first three. */
  public static final List<String> PVCS = List.of(FIRST_PVC, SECOND_PVC, THIRD_PVC, FOURTH_PVC);

  public Step(Kind kind, String pvc, List<VolumeHealthCondition> report) {
    this(kind, pvc, report, Optional.empty());
  }

  /**
   * Returns a step in which volumes report the mildest and the worst of the given conditions. The
   * step names a PVC only because its {@link SimplerSteps} need a name.
   */
  static Step ofOutage(Outage outage, List<VolumeHealthCondition> conditions) {
    Kind kind = outage.cause().isInDriver() ? Kind.DRIVER_OUTAGE : Kind.API_OUTAGE;
    return new Step(kind, FIRST_PVC, conditions, Optional.of(outage));
  }

  private enum Trait {
    RESTARTS,
    SLOW,
    NEEDS_MANY_VOLUMES,
    NEEDS_CSI
  }

  /**
   * What happens in a step. Each kind has the rule that it tests, and a description for failure
   * messages. The description is a format string whose first argument is the PVC, and whose second
   * is the report.
   *
   * <p>Random histories pick kinds by position, so a new order changes the meaning of each seed.
   */
  public enum Kind {
    REPORT(REPORTS_ARE_STORED, "the driver reports %2$s for PVC %1$s"),
    EXISTING(
        STORED_HEALTH_IS_THE_BASELINE,
        "PVC %s appears, with %s stored an hour ago and still reported"),
    PAGED(
        ALL_PAGES_ARE_READ,
        "lists have three pages, the second empty; the last reports %2$s for PVC %1$s",
        Trait.NEEDS_CSI),
    CALLS_FAIL(FAILED_RPCS_CLEAR_NOTHING, "all calls fail with UNAVAILABLE for a few polls"),
    NOT_FOUND(
        FAILED_RPCS_CLEAR_NOTHING,
        "for a few polls, Get returns NOT_FOUND, and any list fails",
        Trait.NEEDS_CSI),
    BROKEN_LIST(FAILED_RPCS_CLEAR_NOTHING, "the last page of a few lists fails", Trait.NEEDS_CSI),
    GAP(
        ONE_ABSENCE_IS_NO_RECOVERY,
        "one complete list omits the unhealthy volumes, and Get fails; the next lists are normal"),
    GET_ONLY(
        DRIVERS_WITHOUT_LIST_ARE_POLLED,
        "the controller restarts on a driver without LIST_VOLUME_HEALTH, which reports %2$s for PVC %1$s",
        Trait.RESTARTS,
        Trait.NEEDS_CSI),
    UNKNOWN(
        UNKNOWN_IS_NOT_HEALTHY,
        "for a few polls, the driver reports only an unknown status for PVC %s"),
    MIXED(
        UNKNOWN_STATUSES_ARE_TOLERATED,
        "the driver reports %2$s and an unknown status for PVC %1$s"),
    LOOKALIKES(
        ONLY_THE_BOUND_PVC_GETS_HEALTH,
        "a Pending PVC names the PV of PVC %s, and another driver's PV has its volume handle"),
    RECREATE(
        RECREATED_PVCS_GET_THEIR_OWN_HEALTH,
        "PVC %s is recreated on a new volume with %s; the old PV is Released"),
    RECREATE_WITH_PV(
        RECREATED_PVCS_GET_THEIR_OWN_HEALTH,
        "PVC %s and its PV are recreated with the same names, on a new volume with %s"),
    RECREATE_IN_WRITE(
        RECREATED_PVCS_GET_THEIR_OWN_HEALTH,
        "while %2$s is being written, PVC %1$s is recreated on a healthy volume"),
    CONFLICT(
        FAILED_WRITES_ARE_RETRIED,
        "the driver reports %2$s for PVC %1$s, and the write gets 409 Conflict"),
    SERVER_ERROR(
        FAILED_WRITES_ARE_RETRIED, "the driver reports %2$s for PVC %1$s, and the write gets 500"),
    LOST_RESPONSE(
        FAILED_WRITES_ARE_RETRIED,
        "the driver reports %2$s for PVC %1$s, and the response to the write is lost"),
    BROKEN_NEIGHBORS(
        FAILURES_BLOCK_NO_OTHER_VOLUME,
        "while Gets and writes for other PVCs keep failing, the driver reports %2$s for PVC %1$s"),
    RESIZE(OTHER_FIELDS_ARE_KEPT, "while %2$s is being written, the capacity of PVC %1$s changes"),
    ERASE(STORED_HEALTH_IS_THE_BASELINE, "an admin removes the health of PVC %s"),
    RESTART(
        STORED_HEALTH_IS_THE_BASELINE,
        "the controller restarts, and the driver then reports %2$s for PVC %1$s",
        Trait.RESTARTS),
    GATE(
        DROPPED_WRITES_SLOW_DOWN,
        "the feature gate is disabled for 20 polls, in which the driver reports %2$s for PVC %1$s, and then enabled",
        Trait.RESTARTS),
    CHATTER(MESSAGES_ARE_RATE_LIMITED, "the messages for PVC %s change with each of 8 polls"),
    INVALID(
        INVALID_REPORTS_ARE_REPAIRED,
        "the driver reports the reason path-down twice, with a long message, and 16 milder conditions for PVC %s",
        Trait.NEEDS_CSI),
    HEALTHY_LISTED(
        RECOVERY_CLEARS_CONDITIONS,
        "lists include healthy volumes, and the driver reports %2$s for PVC %1$s",
        Trait.NEEDS_CSI),
    EXPIRED_TOKEN(
        FAILED_RPCS_CLEAR_NOTHING,
        "the next_token of three lists expires, so their second page fails with ABORTED",
        Trait.NEEDS_CSI),
    THROTTLED(
        FAILED_WRITES_ARE_RETRIED,
        "the driver reports %2$s for PVC %1$s, and the write gets 429 with Retry-After",
        Trait.SLOW),
    OTHER_OBJECTS(
        OTHER_OBJECTS_ARE_TOLERATED,
        "an NFS PV, PVs without a PVC and PVCs without a PV appear, and the driver reports %2$s for PVC %1$s"),
    NAMESAKES(
        NAMESPACES_ARE_DISTINCT, "two other namespaces get a PVC %s, one with %s and one healthy"),
    SHARED(
        SHARED_VOLUMES_REACH_EACH_PVC,
        "a Released PV and another bound one have the volume of PVC %s, which has %s"),
    LATE_BINDING(
        LATE_BINDINGS_ARE_FOLLOWED,
        "PVC %s is recreated Pending, and a few polls later is bound to a volume with %s"),
    REPEATED(
        REPEATED_ENTRIES_ARE_TOLERATED,
        "lists have each volume on two pages, and the driver reports %2$s for PVC %1$s",
        Trait.NEEDS_CSI),
    HANG(
        HUNG_RPCS_TIME_OUT,
        "one RPC hangs; then the driver reports %2$s for PVC %1$s",
        Trait.SLOW,
        Trait.NEEDS_CSI),
    WATCH_ENDS(
        WATCHES_ARE_RESUMED,
        "watches get bookmarks and end; meanwhile PVC %s is recreated on a volume with %s",
        Trait.SLOW),
    WATCH_EXPIRES(
        WATCHES_ARE_RESUMED,
        "watches end, PVC %s is recreated on a volume with %s, and resuming gets 410 Gone",
        Trait.SLOW),
    SHORT_PAGES(
        ALL_API_PAGES_ARE_READ,
        "the controller restarts; API lists have short and empty pages, and one continue token expires; the driver reports %2$s for PVC %1$s",
        Trait.RESTARTS,
        Trait.SLOW),
    READS_FAIL(
        FAILED_READS_ARE_RETRIED,
        "watches end, and the next read of PVCs and of PVs gets 503; PVC %s is recreated on a volume with %s",
        Trait.SLOW),
    STALE_BINDING(
        BINDINGS_ARE_MATCHED_BY_UID,
        "PVC %s is recreated on a new volume with %s; the old PV stays Bound for a few polls"),
    ENDLESS_LIST(
        ENDLESS_LISTS_ARE_ABANDONED,
        "three lists return the same next_token forever",
        Trait.SLOW,
        Trait.NEEDS_CSI),
    WRITE_HANGS(
        HUNG_API_REQUESTS_TIME_OUT,
        "the driver reports %2$s for PVC %1$s, and the write gets no response",
        Trait.SLOW),
    EMPTY_GET(
        EMPTY_RESPONSES_CLEAR_NOTHING,
        "for a few polls, Get responds without volume_health, and any list fails",
        Trait.NEEDS_CSI),
    OUTDATED(
        STORED_HEALTH_IS_THE_BASELINE, "PVC %s appears with %s stored, but its volume is healthy"),
    GAP_NOT_FOUND(
        FAILED_RPCS_CLEAR_NOTHING,
        "one complete list omits the unhealthy volumes, and Get returns NOT_FOUND; the next lists are normal",
        Trait.NEEDS_CSI),
    FOREIGN_BINDING(
        BINDINGS_ARE_MATCHED_BY_UID,
        "a Bound PVC appears whose Bound PV has its name but another UID in claimRef; that volume has %2$s"),
    SKIPPED_IN_TURN(
        ONE_ABSENCE_IS_NO_RECOVERY,
        "one list skips the volume of PVC a, and the next list that of PVC b",
        Trait.NEEDS_MANY_VOLUMES),
    SKIPPED_AT_START(
        ONE_ABSENCE_IS_NO_RECOVERY,
        "the controller restarts, and its first list skips the volume of PVC a",
        Trait.RESTARTS,
        Trait.NEEDS_MANY_VOLUMES),
    SKIPPED_WHILE_SHARED(
        ONE_ABSENCE_IS_NO_RECOVERY,
        "a second PVC has the volume of PVC %s, and one list skips that volume",
        Trait.NEEDS_MANY_VOLUMES),
    SHIFTED(
        ONE_ABSENCE_IS_NO_RECOVERY,
        "pages shift: complete lists skip and repeat volumes, but skip none twice in a row",
        Trait.NEEDS_MANY_VOLUMES,
        Trait.NEEDS_CSI),
    SHIFTED_AND_BROKEN(
        FAILED_RPCS_CLEAR_NOTHING,
        "pages shift, and some lists break off",
        Trait.NEEDS_MANY_VOLUMES,
        Trait.NEEDS_CSI),
    SKIPPED_AROUND_BROKEN(
        FAILED_LISTS_RESET_ABSENCES,
        "two complete lists skip a volume, and a list between them breaks off",
        Trait.NEEDS_MANY_VOLUMES,
        Trait.NEEDS_CSI),
    // The rule of the next two kinds is blamed if a skipped volume loses its fault. If the recovery
    // itself is not stored, StepPlayer blames a rule about recoveries instead.
    RECOVERY_BESIDE_GAPS(
        ONE_ABSENCE_IS_NO_RECOVERY,
        "the volume of PVC %s recovers, while lists skip those of PVCs a and b in turn",
        Trait.NEEDS_MANY_VOLUMES,
        Trait.NEEDS_CSI),
    RECOVERY_WITHOUT_GET(
        ONE_ABSENCE_IS_NO_RECOVERY,
        "the volume of PVC %s recovers, while Get is unimplemented and lists skip those of PVCs a and b in turn",
        Trait.NEEDS_MANY_VOLUMES,
        Trait.NEEDS_CSI),
    DRIVER_OUTAGE(
        ContractRule.DRIVER_OUTAGES_ARE_SURVIVED,
        "the driver has an outage",
        Trait.RESTARTS,
        Trait.NEEDS_MANY_VOLUMES),
    API_OUTAGE(
        ContractRule.API_OUTAGES_ARE_SURVIVED,
        "the API server has an outage",
        Trait.RESTARTS,
        Trait.NEEDS_MANY_VOLUMES),
    ALL_HANDLES(
        ContractRule.ANY_VOLUME_HANDLE_IS_SUPPORTED,
        "the driver reports %2$s for PVCs with all kinds of volume handles; then they recover, and similar ones fail",
        Trait.NEEDS_MANY_VOLUMES),
    ALL_STATES(
        ContractRule.ALL_VOLUMES_IN_USE_ARE_MONITORED,
        "the driver reports %2$s for PVCs with all kinds of PVs and states; then they recover, and similar ones fail",
        Trait.NEEDS_MANY_VOLUMES);

    private final ContractRule rule;
    private final String description;
    private final ImmutableSet<Trait> traits;

    Kind(ContractRule rule, String description, Trait... traits) {
      this.rule = rule;
      this.description = description;
      this.traits = ImmutableSet.copyOf(traits);
    }

    public ContractRule rule() {
      return rule;
    }

    /** Whether the step may restart the controller. */
    public boolean restarts() {
      return traits.contains(Trait.RESTARTS);
    }

    /** Whether a correct controller may need seconds of real time for the step. */
    public boolean isSlow() {
      return traits.contains(Trait.SLOW);
    }

    /** Whether the step needs more volumes than the two that random histories have. */
    public boolean needsManyVolumes() {
      return traits.contains(Trait.NEEDS_MANY_VOLUMES);
    }

    /** Whether the step is about RPCs, and so does not apply to a controller for a vendor API. */
    public boolean needsCsi() {
      return traits.contains(Trait.NEEDS_CSI);
    }
  }

  /** Returns the first of the report's conditions with the mildest status. */
  public VolumeHealthCondition mildestCondition() {
    return mildestFirst().get(0);
  }

  /** Returns the last of the report's conditions with the worst status. */
  public VolumeHealthCondition worstCondition() {
    return mildestFirst().getLast();
  }

  private List<VolumeHealthCondition> mildestFirst() {
    // The statuses are declared with the worst first.
    return report.stream()
        .sorted(Comparator.comparing(VolumeHealthCondition::status).reversed())
        .toList();
  }

  /**
   * Returns the kinds of steps that inject the fault of this step's outage only briefly. The list
   * is empty if this step is no outage.
   */
  public List<Kind> briefFaults() {
    if (outage.isEmpty()) {
      return List.of();
    }
    return switch (outage.get().cause()) {
      case DRIVER_DOWN -> List.of(Kind.CALLS_FAIL);
      case DRIVER_WITHOUT_LIST_DOWN -> List.of(Kind.GET_ONLY, Kind.CALLS_FAIL);
      case VOLUMES_NOT_FOUND -> List.of(Kind.GET_ONLY, Kind.NOT_FOUND);
      case TIMEOUTS -> List.of(Kind.CALLS_FAIL, Kind.HANG);
      case BROKEN_LISTS -> List.of(Kind.BROKEN_LIST);
      case CONFLICTS -> List.of(Kind.CONFLICT);
      case SERVER_ERRORS, FORBIDDEN_WRITES -> List.of(Kind.SERVER_ERROR);
      case THROTTLING -> List.of(Kind.THROTTLED);
      case LOST_RESPONSES -> List.of(Kind.LOST_RESPONSE);
      case FAILED_READS -> List.of(Kind.READS_FAIL);
      case GATE_DISABLED -> List.of(Kind.GATE);
    };
  }

  @Override
  public String toString() {
    if (outage.isPresent()) {
      return outage.get().toString();
    }
    return kind.description.formatted(pvc, report.isEmpty() ? "no conditions" : report);
  }
}
