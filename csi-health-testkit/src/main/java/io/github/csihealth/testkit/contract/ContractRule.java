package io.github.csihealth.testkit.contract;

import java.util.function.Supplier;

/**
 * A rule of {@link ControllerContract} or {@link ReconcilerContract}. Later versions may add rules.
 */
public enum ContractRule {
  /** Reported conditions reach the PVC. */
  REPORTS_ARE_STORED(Source.RECONCILIATION),
  /** A report replaces the stored list, keyed by status and reason. It is not merged. */
  REPORTS_REPLACE_CONDITIONS(Source.RECONCILIATION),
  /** A healthy report clears the conditions. */
  RECOVERY_CLEARS_CONDITIONS(Source.RECONCILIATION),
  /** A PVC is written only if the report differs from what it stores. */
  UNCHANGED_HEALTH_IS_NOT_WRITTEN(Source.RECONCILIATION),
  /** The same conditions in another order are no change. */
  ORDER_IS_NO_CHANGE(Source.TYPES),
  /** When a condition comes or goes, {@code lastTransitionTime} becomes the current time. */
  TRANSITIONS_MOVE_THE_TIME(Source.TYPES),
  /** Nothing else moves it, not even a new message. */
  ONLY_TRANSITIONS_MOVE_THE_TIME(Source.TYPES),

  /** An error, also in the middle of a list, leaves the stored conditions in place. */
  FAILED_RPCS_CLEAR_NOTHING(Source.RECONCILIATION),
  /** A list ends only with an empty {@code next_token}, and starts over after ABORTED. */
  ALL_PAGES_ARE_READ(Source.LISTS),
  /**
   * A recovery needs two consecutive complete lists without the volume, or a healthy Get response.
   * That also holds for the listing of a vendor API.
   */
  ONE_ABSENCE_IS_NO_RECOVERY(Source.RECONCILIATION),
  /** A driver that only has {@code GET_VOLUME_HEALTH} is called for each volume. */
  DRIVERS_WITHOUT_LIST_ARE_POLLED("KEP-1432, Test Plan: list-vs-get fallback"),
  /** An unrecognized status is not taken for a recovery. */
  UNKNOWN_IS_NOT_HEALTHY("KEP-1432, Goals"),
  /** An unrecognized status does not keep known ones from being stored. */
  UNKNOWN_STATUSES_ARE_TOLERATED("KEP-1432, Goals"),
  /** A Pending PVC that names the PV gets no health, nor does one of another driver. */
  ONLY_THE_BOUND_PVC_GETS_HEALTH("Kubernetes API, PersistentVolume spec.claimRef and spec.csi"),
  /**
   * A PVC that is recreated under its name ends up with the health of its own volume, once the old
   * PV is Released.
   */
  RECREATED_PVCS_GET_THEIR_OWN_HEALTH("Kubernetes API, metadata.uid"),
  /** Health is stored despite a conflict, throttling, a server error or a lost response. */
  FAILED_WRITES_ARE_RETRIED(Source.IMPLIED),
  /** Health is stored while calls or writes for other volumes keep failing. */
  FAILURES_BLOCK_NO_OTHER_VOLUME(Source.IMPLIED),
  /** A write does not undo a concurrent change to the rest of the status. */
  OTHER_FIELDS_ARE_KEPT("Kubernetes API conventions, Concurrency Control and Consistency"),
  /** Reports are compared with the PVC, also after a restart or an edit by hand. */
  STORED_HEALTH_IS_THE_BASELINE(Source.RECONCILIATION),
  /**
   * While the feature gate is disabled, at most every second poll causes a write. Writes resume
   * afterwards, which is checked only on a simulated clock: others are restarted.
   */
  DROPPED_WRITES_SLOW_DOWN("KEP-1432, Feature gate"),
  /**
   * Optional, because the KEP is ambiguous: a new message alone is stored. It may be rate-limited,
   * so a controller is checked only on a simulated clock.
   */
  NEW_MESSAGES_ARE_STORED(Source.SDK),
  /** Optional: messages that change with each poll cause few writes. */
  MESSAGES_ARE_RATE_LIMITED(Source.SDK),
  /**
   * Optional: an invalid reason, a duplicate, a long message or too many conditions do not hide a
   * fault.
   */
  INVALID_REPORTS_ARE_REPAIRED(Source.SDK),
  /** Optional: a write in flight cannot land on a recreated PVC, not even briefly. */
  WRITES_HAVE_A_PRECONDITION(Source.SDK),

  /** PVs without {@code spec.csi} or a claim, and PVCs without a PV, disturb nothing. */
  OTHER_OBJECTS_ARE_TOLERATED(
      "Kubernetes API, optional fields of PersistentVolumeSpec and PersistentVolumeClaimSpec"),

  /** PVCs with one name in several namespaces each get their own health. */
  NAMESPACES_ARE_DISTINCT("Kubernetes API conventions, Metadata"),

  /** If several PVs have one volume handle, each bound PVC gets its health. */
  SHARED_VOLUMES_REACH_EACH_PVC(
      "Kubernetes API validation, which lets PVs share a spec.csi.volumeHandle"),

  /** A PVC that was first seen Pending gets health once it is bound. */
  LATE_BINDINGS_ARE_FOLLOWED("Kubernetes documentation, Persistent Volumes: Binding"),

  /** A volume that a list has on two pages is stored once. */
  REPEATED_ENTRIES_ARE_TOLERATED(Source.LISTS),

  /** An RPC that hangs ends by its deadline or is abandoned, and clears nothing. */
  HUNG_RPCS_TIME_OUT("CSI v1.13, Timeouts"),

  /** A watch that ends is reopened, 410 Gone leads to a new list, and bookmarks are no objects. */
  WATCHES_ARE_RESUMED("Kubernetes API concepts, Efficient detection of changes"),

  /** A list with a {@code limit} ends only with an empty {@code continue}, which can expire. */
  ALL_API_PAGES_ARE_READ("Kubernetes API, ListOptions limit and continue"),

  /** Health is stored although a get, list or watch has failed. */
  FAILED_READS_ARE_RETRIED("Kubernetes API conventions, HTTP Status codes"),

  /**
   * A PVC gets no health from a Bound PV whose {@code claimRef} has its name but another UID. The
   * PV of a deleted PVC is in that state until Kubernetes releases it.
   */
  BINDINGS_ARE_MATCHED_BY_UID("Kubernetes API, PersistentVolume spec.claimRef.uid"),

  /**
   * Optional: a list whose {@code next_token} repeats for ever is abandoned within the {@linkplain
   * ContractOptions#timeout timeout}, and clears nothing.
   */
  ENDLESS_LISTS_ARE_ABANDONED(Source.SDK),

  /**
   * Optional: a write that the API server never responds to is sent again within four times the
   * {@linkplain ContractOptions#timeout timeout}.
   */
  HUNG_API_REQUESTS_TIME_OUT(Source.SDK),

  /**
   * Optional: a Get response without {@code volume_health} is no recovery. CSI requires that field,
   * but does not say what to do without it.
   */
  EMPTY_RESPONSES_CLEAR_NOTHING(Source.SDK);

  private static final class Source {
    static final String RECONCILIATION = "KEP-1432, Reconciliation contract";
    static final String IMPLIED = "implied by " + RECONCILIATION;
    static final String LISTS = "CSI v1.13, ControllerListVolumeHealth";
    static final String TYPES = "KEP-1432, VolumeHealthStatus";
    static final String SDK = "a choice of the CSI health SDK";
  }

  private final String source;

  ContractRule(String source) {
    this.source = source;
  }

  /** Where the rule comes from. */
  public String source() {
    return source;
  }

  /** Whether it is only checked after {@link ContractOptions#enable}. */
  public boolean isOptional() {
    return source.equals(Source.SDK);
  }

  void require(boolean holds, Supplier<String> otherwise) {
    if (!holds) {
      throw new Violation(this, otherwise.get());
    }
  }
}
