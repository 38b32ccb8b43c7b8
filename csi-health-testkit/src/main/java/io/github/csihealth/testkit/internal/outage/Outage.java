package io.github.csihealth.testkit.internal.outage;

import java.util.ArrayList;
import java.util.List;

/**
 * A fault, combined with when it begins, how long it lasts, and what happens meanwhile. A fault
 * that is added here is tested in every combination.
 *
 * @param reportsChange whether volumes change their health a second time, before the fault ends
 */
public record Outage(Cause cause, Onset onset, Length length, boolean reportsChange) {

  private enum Place {
    DRIVER,
    API_SERVER
  }

  /** What fails. {@link ActiveOutage} makes it happen. */
  public enum Cause {
    DRIVER_DOWN(Place.DRIVER, "all calls to the driver or vendor API fail with UNAVAILABLE"),
    DRIVER_WITHOUT_LIST_DOWN(
        Place.DRIVER, "all calls to a driver without LIST_VOLUME_HEALTH fail with UNAVAILABLE"),
    VOLUMES_NOT_FOUND(
        Place.DRIVER, "a driver without LIST_VOLUME_HEALTH returns NOT_FOUND for each volume"),
    TIMEOUTS(Place.DRIVER, "Get and List fail with DEADLINE_EXCEEDED"),
    BROKEN_LISTS(Place.DRIVER, "the second page of a list fails with INTERNAL"),
    CONFLICTS(Place.API_SERVER, "writes get 409 Conflict"),
    SERVER_ERRORS(Place.API_SERVER, "writes get 500"),
    THROTTLING(Place.API_SERVER, "writes get 429"),
    FORBIDDEN_WRITES(Place.API_SERVER, "writes get 403 Forbidden, as if RBAC were incomplete"),
    LOST_RESPONSES(Place.API_SERVER, "writes are stored, but their responses are lost"),
    FAILED_READS(Place.API_SERVER, "watches end, and reads of PVCs and PVs get 503"),
    GATE_DISABLED(
        Place.API_SERVER, "the API server drops health, because the feature gate is disabled");

    private final Place place;
    private final String text;

    Cause(Place place, String text) {
      this.place = place;
      this.text = text;
    }

    /** Whether the driver fails, as opposed to the API server. */
    public boolean isInDriver() {
      return place == Place.DRIVER;
    }

    public boolean needsDriverWithoutList() {
      return this == DRIVER_WITHOUT_LIST_DOWN || this == VOLUMES_NOT_FOUND;
    }
  }

  /** When the fault begins. */
  public enum Onset {
    BEFORE_START,
    LATER
  }

  /** How often each kind of call, or the write of each PVC, fails. */
  public enum Length {
    ONCE,
    LASTING
  }

  /** Returns every combination, the mildest first. */
  public static List<Outage> all() {
    var outages = new ArrayList<Outage>();
    for (Length length : Length.values()) {
      for (Onset onset : List.of(Onset.LATER, Onset.BEFORE_START)) {
        for (Cause cause : Cause.values()) {
          outages.add(new Outage(cause, onset, length, /* reportsChange= */ false));
          outages.add(new Outage(cause, onset, length, /* reportsChange= */ true));
        }
      }
    }
    return outages;
  }

  /**
   * Whether this outage is among the few that are played in real time, where each takes seconds.
   * These are the hardest outage of each cause, and those that hit the first requests of a
   * controller.
   */
  public boolean isPlayedInRealTime() {
    if (cause == Cause.GATE_DISABLED || cause == Cause.FORBIDDEN_WRITES) {
      return false; // A correct controller may pause for minutes.
    }
    if (onset == Onset.BEFORE_START) {
      boolean hitsFirstRequests = cause == Cause.DRIVER_DOWN || cause == Cause.FAILED_READS;
      return hitsFirstRequests && length == Length.LASTING && !reportsChange;
    }
    boolean isHardest = length == Length.LASTING && reportsChange;
    // Even after a single failed write, a delayed retry must not overwrite a newer report.
    boolean invitesOutdatedRetry = cause == Cause.SERVER_ERRORS && reportsChange;
    return isHardest || invitesOutdatedRetry;
  }

  /** Whether a controller may exit, and leave it to Kubernetes to restart it. */
  public boolean excusesAnExit() {
    return onset == Onset.BEFORE_START || length == Length.LASTING;
  }

  @Override
  public String toString() {
    String begins =
        onset == Onset.BEFORE_START ? "before the controller starts" : "while the controller runs";
    String lasts = length == Length.ONCE ? "happens once" : "lasts for many polls";
    String changes = reportsChange ? ", and some change again before it ends" : "";
    return "%s. This begins %s, and %s. Volumes fail and recover as it begins%s"
        .formatted(cause.text, begins, lasts, changes);
  }
}
