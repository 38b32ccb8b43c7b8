package io.github.csihealth.testkit.conformance;

import static java.util.Comparator.naturalOrder;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.mapping.VolumeEntries;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.conformance.Sighting.State;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** How volumes look to the caller of a health RPC of CSI v1.13. */
record CurrentView(HealthCall call) implements HealthView {

  static final List<HealthView> ALL =
      Stream.of(HealthCall.values()).<HealthView>map(CurrentView::new).toList();

  @Override
  public Rule rule(String name, String source, Rule.Check check) {
    return Rule.of(call, name, source, check);
  }

  @Override
  public boolean isOffered(Trial trial) throws RuleEndedException {
    return trial.capabilities().offers(call);
  }

  @Override
  public String takeVolume(Trial trial) throws Exception {
    return trial.volumes().takeFor(call);
  }

  @Override
  public void prepare(Trial trial, String volumeId) throws Exception {
    if (call == HealthCall.NODE) {
      trial.volumes().publish(volumeId);
    }
  }

  /** Only the node's volume RPC may miss a fault, which may be visible only to the controller. */
  @Override
  public boolean mayMissFaults() {
    return call == HealthCall.NODE;
  }

  @Override
  public HealthView listView() {
    return new CurrentView(HealthCall.LIST);
  }

  @Override
  public Optional<HealthView> otherControllerView() {
    return switch (call) {
      case GET -> Optional.of(listView());
      case LIST -> Optional.of(new CurrentView(HealthCall.GET));
      case NODE, STORAGE -> Optional.empty();
    };
  }

  @Override
  public List<HealthView> otherServiceViews() {
    if (call == HealthCall.NODE) {
      return List.of(new CurrentView(HealthCall.GET), new CurrentView(HealthCall.LIST));
    }
    return List.of(new CurrentView(HealthCall.NODE));
  }

  @Override
  public Sighting pollVolume(Trial trial, String volumeId) throws RuleEndedException {
    if (call == HealthCall.STORAGE) {
      return Sighting.of(trial.health().getStorage(), this::ofStorage);
    }
    return Sighting.of(trial.health().get(call, volumeId), health -> ofResponse(health, volumeId));
  }

  @Override
  public Poll beginList(Trial trial, List<String> volumeIds, PageLimit limit) {
    return new ListPoll<>(
        volumeIds,
        trial.health().list(limit, Paging.FIRST_PAGE),
        token -> trial.health().list(limit, token),
        ControllerListVolumeHealthResponse::getNextToken,
        this::findInList);
  }

  private Sighting findInList(List<ControllerListVolumeHealthResponse> pages, String volumeId) {
    return pages.stream()
        .flatMap(page -> page.getEntriesList().stream())
        .filter(entry -> entry.getVolumeId().equals(volumeId))
        .findFirst()
        .map(this::ofVolume)
        .orElse(new Sighting(State.HEALTHY, "the list omits it"));
  }

  private Sighting ofResponse(Optional<VolumeHealth> health, String volumeId) {
    if (health.isEmpty() || !health.get().getVolumeId().equals(volumeId)) {
      return new Sighting(State.GONE, "the response has no volume_health with its volume_id");
    }
    return ofVolume(health.get());
  }

  private Sighting ofVolume(VolumeHealth health) {
    VolumeHealthReport report = VolumeEntries.toReport(health);
    Optional<VolumeHealthStatusType> severity =
        mostSevere(report.faults().stream().map(VolumeHealthCondition::status));
    return interpret(Report.of(health), Optional.of(report), severity);
  }

  private Sighting ofStorage(NodeGetStorageHealthResponse response) {
    var conditions = HealthMapping.toReport(response).faults();
    Optional<VolumeHealthStatusType> severity =
        mostSevere(conditions.stream().map(condition -> condition.status().severity()));
    return interpret(Report.of(response), /* volumeReport= */ Optional.empty(), severity);
  }

  /** The natural order of statuses puts the most severe first. */
  private static Optional<VolumeHealthStatusType> mostSevere(
      Stream<VolumeHealthStatusType> statuses) {
    return statuses.min(naturalOrder());
  }

  /**
   * Returns what a caller concludes from the entries that the driver has sent.
   *
   * @param severity empty if none of the entries has a known status
   */
  private Sighting interpret(
      Report sent,
      Optional<VolumeHealthReport> volumeReport,
      Optional<VolumeHealthStatusType> severity) {
    if (sent.isHealthy()) {
      return new Sighting(State.HEALTHY, "it has no conditions", volumeReport, severity);
    }
    if (severity.isPresent()) {
      return new Sighting(State.FAULTY, "it has " + sent, volumeReport, severity);
    }
    if (call == HealthCall.NODE || call == HealthCall.STORAGE) {
      return new Sighting(
          State.HEALTHY, "kubelet v1.37 ignores all of " + sent, volumeReport, severity);
    }
    return new Sighting(State.UNKNOWN, "it has only " + sent, volumeReport, severity);
  }

  @Override
  public String toString() {
    return call.toString();
  }
}
