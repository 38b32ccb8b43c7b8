package io.github.csihealth.testkit.conformance;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How volumes look to the caller of one RPC, so that a rule can treat all RPCs alike. The storage
 * backend counts as a volume. {@code toString()} returns the name of the RPC.
 */
sealed interface HealthView permits CurrentView, LegacyView {

  /** A poll that has begun. */
  interface Poll {
    /** Makes the remaining calls, and returns a sighting for each volume ID. */
    Map<String, Sighting> finish() throws RuleEndedException;
  }

  /** Returns the RPC, or for a legacy RPC its successor in CSI v1.13. */
  HealthCall call();

  /** Returns a required rule, which is skipped unless the driver offers this RPC. */
  Rule rule(String name, String source, Rule.Check check);

  boolean isOffered(Trial trial) throws RuleEndedException;

  /** Takes a healthy volume that this RPC can report on, and returns its ID. */
  String takeVolume(Trial trial) throws Exception;

  /** Prepares a volume from {@link TrialVolumes#take}, so that this RPC can report on it. */
  void prepare(Trial trial, String volumeId) throws Exception;

  /** Returns whether CSI lets this RPC miss a fault that another RPC reports. */
  boolean mayMissFaults();

  /** Returns the view of the list RPC of the same CSI version. */
  HealthView listView();

  /**
   * Returns the view of the list for the controller's per-volume RPC, and the reverse. Both RPCs
   * must report the same health. It is empty for the node's RPCs, which may see other faults.
   */
  Optional<HealthView> otherControllerView();

  /**
   * Returns the views of the node's volume RPC if this is a controller RPC, and those of the
   * controller's RPCs otherwise. They have the same CSI version as this view.
   */
  List<HealthView> otherServiceViews();

  /** Calls this RPC for one volume. The RPC must not be a list. */
  Sighting pollVolume(Trial trial, String volumeId) throws RuleEndedException;

  /** Reads the first page of this RPC, which must be a list. */
  Poll beginList(Trial trial, List<String> volumeIds, PageLimit limit);

  /** Returns whether each request names one volume. */
  default boolean isPerVolume() {
    return call() == HealthCall.GET || call() == HealthCall.NODE;
  }

  /**
   * Polls the volumes, and returns the sightings by volume ID. A list is read twice, without a
   * limit and in the smallest pages, and so gives two maps. Other RPCs give one.
   */
  default List<Map<String, Sighting>> poll(Trial trial, List<String> volumeIds)
      throws RuleEndedException {
    var polls = new ArrayList<Map<String, Sighting>>();
    polls.add(beginPoll(trial, volumeIds, PageLimit.UNLIMITED).finish());
    if (call() == HealthCall.LIST) {
      polls.add(beginPoll(trial, volumeIds, PageLimit.SMALLEST).finish());
    }
    return polls;
  }

  /** Begins a poll. For a list, this reads the first page; other RPCs are not called yet. */
  default Poll beginPoll(Trial trial, List<String> volumeIds, PageLimit limit) {
    if (call() == HealthCall.LIST) {
      return beginList(trial, volumeIds, limit);
    }
    return () -> {
      var sightings = new LinkedHashMap<String, Sighting>();
      for (String volumeId : volumeIds) {
        sightings.put(volumeId, pollVolume(trial, volumeId));
      }
      return sightings;
    };
  }
}
