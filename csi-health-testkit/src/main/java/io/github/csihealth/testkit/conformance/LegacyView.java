package io.github.csihealth.testkit.conformance;

import com.google.protobuf.Message;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.testkit.conformance.Sighting.State;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** How volumes look to the caller of an RPC that carries a {@code VolumeCondition} in CSI v1.12. */
record LegacyView(LegacyCall legacyCall) implements HealthView {

  static final List<HealthView> ALL =
      Stream.of(LegacyCall.values()).<HealthView>map(LegacyView::new).toList();

  @Override
  public HealthCall call() {
    return legacyCall.successor();
  }

  /** Ignores the given source, which cites CSI v1.13, and cites the legacy field instead. */
  @Override
  public Rule rule(String name, String source, Rule.Check check) {
    return legacyCall.rule(name, "VolumeCondition.abnormal", check);
  }

  @Override
  public boolean isOffered(Trial trial) throws RuleEndedException {
    return legacyCall.isOffered(trial);
  }

  @Override
  public String takeVolume(Trial trial) throws Exception {
    return legacyCall.takeVolume(trial);
  }

  @Override
  public void prepare(Trial trial, String volumeId) throws Exception {
    if (legacyCall == LegacyCall.NODE) {
      trial.volumes().publish(volumeId);
    }
    legacyCall.requireUsableIfUserSupplied(trial, volumeId);
  }

  /**
   * Any legacy RPC may miss a fault. In CSI v1.12, the controller and the node each report the
   * condition from their own perspective, so a fault may be visible to only one of them.
   */
  @Override
  public boolean mayMissFaults() {
    return true;
  }

  @Override
  public HealthView listView() {
    return new LegacyView(LegacyCall.LIST);
  }

  @Override
  public Optional<HealthView> otherControllerView() {
    return switch (legacyCall) {
      case GET -> Optional.of(listView());
      case LIST -> Optional.of(new LegacyView(LegacyCall.GET));
      case NODE -> Optional.empty();
    };
  }

  @Override
  public List<HealthView> otherServiceViews() {
    if (legacyCall == LegacyCall.NODE) {
      return List.of(new LegacyView(LegacyCall.GET), new LegacyView(LegacyCall.LIST));
    }
    return List.of(new LegacyView(LegacyCall.NODE));
  }

  @Override
  public Sighting pollVolume(Trial trial, String volumeId) throws RuleEndedException {
    if (legacyCall == LegacyCall.NODE) {
      return Sighting.of(trial.legacy().getStats(volumeId), LegacyView::ofConditionIn);
    }
    return Sighting.of(
        trial.legacy().get(volumeId), response -> ofConditionIn(response.getStatus()));
  }

  @Override
  public Poll beginList(Trial trial, List<String> volumeIds, PageLimit limit) {
    return new ListPoll<>(
        volumeIds,
        trial.legacy().list(limit, Paging.FIRST_PAGE),
        token -> trial.legacy().list(limit, token),
        ListVolumesResponse::getNextToken,
        LegacyView::findInList);
  }

  /** ListVolumes includes healthy volumes, so a volume that it omits is gone. */
  private static Sighting findInList(List<ListVolumesResponse> pages, String volumeId) {
    return LegacyClient.findEntry(pages, volumeId)
        .map(entry -> ofConditionIn(entry.getStatus()))
        .orElse(new Sighting(State.GONE, "the list omits it"));
  }

  /** Counts a missing condition as healthy, as the health monitor sidecar for CSI v1.12 does. */
  private static Sighting ofConditionIn(Message parent) {
    Optional<LegacyCondition> abnormal =
        LegacyCondition.readFrom(parent).filter(LegacyCondition::abnormal);
    if (abnormal.isEmpty()) {
      return new Sighting(State.HEALTHY, "it has no abnormal volume_condition");
    }
    return new Sighting(
        State.FAULTY, "it is abnormal: " + DriverTexts.quote(abnormal.get().message()));
  }

  @Override
  public String toString() {
    return legacyCall.toString();
  }
}
