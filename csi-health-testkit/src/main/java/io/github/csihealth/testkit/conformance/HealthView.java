package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static java.util.Comparator.naturalOrder;

import com.google.common.collect.Maps;
import com.google.protobuf.Message;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How volumes look to the caller of one RPC, so that a rule can treat all RPCs alike. The storage
 * backend counts as a volume with an empty ID.
 *
 * @param call the RPC, or the successor of the legacy RPC
 * @param legacy the legacy RPC; null for one of CSI v1.13
 */
record HealthView(HealthCall call, @Nullable LegacyCall legacy) {

  static final List<HealthView> CURRENT =
      Stream.of(HealthCall.values()).map(call -> new HealthView(call, null)).toList();

  static final List<HealthView> LEGACY =
      Stream.of(LegacyCall.values()).map(call -> new HealthView(call.successor(), call)).toList();

  /** What a caller concludes from a response. */
  enum State {
    HEALTHY,
    FAULTY,
    /** The caller keeps the last known health. */
    UNKNOWN,
    /** The volume does not exist, or the response is not about it. */
    GONE
  }

  /**
   * How one volume looks.
   *
   * @param evidence what the driver responded, for the rule's detail
   * @param report the volume's health; empty unless the RPC has responded with a VolumeHealth for
   *     it
   * @param severity the most severe known status of the volume or the storage, if there is one
   */
  record Sighting(
      State state,
      String evidence,
      Optional<VolumeHealthReport> report,
      Optional<VolumeHealthStatusType> severity) {
    Sighting(State state, String evidence) {
      this(state, evidence, Optional.empty(), Optional.empty());
    }

    /** Whether both show a fault, and this one's is less severe. */
    boolean isMilderThan(Sighting other) {
      return severity.isPresent()
          && other.severity.isPresent()
          && other.severity.get().isMoreSevereThan(severity.get());
    }
  }

  /** A poll that has begun. It returns a sighting for each volume ID. */
  interface Poll {
    Map<String, Sighting> finish() throws RuleEndedException;
  }

  Rule rule(String name, String source, Rule.Check check) {
    if (legacy != null) {
      return legacy.rule(name, "VolumeCondition.abnormal", check);
    }
    return Rule.required(call, name, source, check);
  }

  boolean isOffered(Trial trial) throws RuleEndedException {
    return legacy == null ? trial.offers(call) : legacy.isOffered(trial);
  }

  /** A healthy volume that this RPC can report on. */
  String volume(Trial trial) throws Exception {
    return legacy == null ? trial.volume(call) : legacy.volume(trial);
  }

  /** Makes a volume of {@link Trial#volume()} one that this RPC can report on. */
  void prepare(Trial trial, String volumeId) throws Exception {
    if (call == HealthCall.NODE) {
      trial.publish(volumeId);
    }
    if (legacy != null) {
      legacy.requireIfGiven(trial, volumeId);
    }
  }

  /** Whether each request names one volume. */
  boolean isPerVolume() {
    return call == HealthCall.GET || call == HealthCall.NODE;
  }

  /** Whether CSI lets this RPC miss a fault that another one reports. */
  boolean mayMissFaults() {
    return legacy != null || call == HealthCall.NODE;
  }

  /** The list RPC of the same CSI version. */
  HealthView list() {
    return new HealthView(HealthCall.LIST, legacy == null ? null : LegacyCall.LIST);
  }

  /** The RPCs of the same CSI version in which the other service reports on volumes. */
  List<HealthView> ofOtherService() {
    List<HealthView> views = legacy == null ? CURRENT : LEGACY;
    if (call == HealthCall.NODE) {
      return views.stream()
          .filter(other -> other.call == HealthCall.GET || other.call == HealthCall.LIST)
          .toList();
    }
    return views.stream().filter(other -> other.call == HealthCall.NODE).toList();
  }

  /** Polls the volumes. A list is read twice: without a limit, and in the smallest pages. */
  List<Map<String, Sighting>> poll(Trial trial, List<String> volumeIds) throws RuleEndedException {
    var polls = new ArrayList<Map<String, Sighting>>();
    polls.add(begin(trial, volumeIds, 0).finish());
    if (call == HealthCall.LIST) {
      polls.add(begin(trial, volumeIds, PageSize.SMALLEST).finish());
    }
    return polls;
  }

  /** Begins a poll. For a list, this reads the first page; other RPCs are not called yet. */
  Poll begin(Trial trial, List<String> volumeIds, int maxEntries) {
    if (call != HealthCall.LIST) {
      return () -> {
        var sightings = new LinkedHashMap<String, Sighting>();
        for (String volumeId : volumeIds) {
          sightings.put(volumeId, get(trial, volumeId));
        }
        return sightings;
      };
    }
    if (legacy != null) {
      return beginList(
          token -> LegacyCall.list(trial, maxEntries, token),
          ListVolumesResponse::getNextToken,
          pages -> Maps.toMap(volumeIds, volumeId -> inLegacyList(pages, volumeId)),
          volumeIds);
    }
    return beginList(
        token -> trial.askList(maxEntries, token),
        ControllerListVolumeHealthResponse::getNextToken,
        pages -> Maps.toMap(volumeIds, volumeId -> inList(pages, volumeId)),
        volumeIds);
  }

  /** Calls an RPC that is not a list. */
  Sighting get(Trial trial, String volumeId) throws RuleEndedException {
    if (legacy == LegacyCall.GET) {
      return read(LegacyCall.get(trial, volumeId), response -> ofLegacy(response.getStatus()));
    }
    if (legacy == LegacyCall.NODE) {
      return read(LegacyCall.stats(trial, volumeId), HealthView::ofLegacy);
    }
    if (call == HealthCall.STORAGE) {
      return read(trial.askStorage(), this::ofStorage);
    }
    return read(trial.askAbout(call, volumeId), health -> ofResponse(health, volumeId));
  }

  private static <P> Poll beginList(
      Function<String, Answer<P>> call,
      Function<P, String> nextToken,
      Function<List<P>, Map<String, Sighting>> find,
      List<String> volumeIds) {
    Answer<P> first = call.apply("");
    return () -> {
      var pages = new ArrayList<P>();
      var tokens = new HashSet<String>();
      Answer<P> answer = first;
      while (answer.value() != null) {
        P page = answer.requireNoSecret();
        pages.add(page);
        String token = nextToken.apply(page);
        if (token.isEmpty()) {
          return find.apply(pages);
        }
        if (!tokens.add(token) || pages.size() == Paging.MAX_PAGES) {
          throw inconclusive("the list does not end");
        }
        answer = call.apply(token);
      }
      Sighting failure = ofFailure(answer);
      return Maps.toMap(volumeIds, volumeId -> failure);
    };
  }

  private static <R> Sighting read(Answer<R> answer, Function<R, Sighting> ofResponse)
      throws RuleEndedException {
    if (answer.value() == null) {
      return ofFailure(answer);
    }
    return ofResponse.apply(answer.requireNoSecret());
  }

  private static Sighting ofFailure(Answer<?> answer) {
    boolean isGone = answer.status().getCode() == Status.Code.NOT_FOUND;
    return new Sighting(isGone ? State.GONE : State.UNKNOWN, answer.toString());
  }

  private Sighting inList(List<ControllerListVolumeHealthResponse> pages, String volumeId) {
    return pages.stream()
        .flatMap(page -> page.getEntriesList().stream())
        .filter(entry -> entry.getVolumeId().equals(volumeId))
        .findFirst()
        .map(this::ofVolume)
        .orElse(new Sighting(State.HEALTHY, "the list omits it"));
  }

  private static Sighting inLegacyList(List<ListVolumesResponse> pages, String volumeId) {
    return LegacyCall.entry(pages, volumeId)
        .map(entry -> ofLegacy(entry.getStatus()))
        .orElse(new Sighting(State.GONE, "the list omits it"));
  }

  private Sighting ofResponse(Optional<VolumeHealth> health, String volumeId) {
    if (health.isEmpty() || !health.get().getVolumeId().equals(volumeId)) {
      return new Sighting(State.GONE, "the response has no volume_health with its volume_id");
    }
    return ofVolume(health.get());
  }

  private Sighting ofVolume(VolumeHealth health) {
    VolumeHealthReport report = HealthMapping.toReport(health);
    Optional<VolumeHealthStatusType> severity =
        report.conditions().stream().map(VolumeHealthCondition::status).min(naturalOrder());
    Sighting sighting = of(Report.of(health), severity.isPresent());
    return new Sighting(sighting.state(), sighting.evidence(), Optional.of(report), severity);
  }

  private Sighting ofStorage(NodeGetStorageHealthResponse response) {
    Optional<VolumeHealthStatusType> severity =
        HealthMapping.toReport(response).conditions().stream()
            .map(condition -> condition.status().severity())
            .min(naturalOrder());
    Sighting sighting = of(Report.of(response), severity.isPresent());
    return new Sighting(sighting.state(), sighting.evidence(), Optional.empty(), severity);
  }

  private Sighting of(Report report, boolean hasKnownStatus) {
    if (report.isHealthy()) {
      return new Sighting(State.HEALTHY, "it has no conditions");
    }
    if (hasKnownStatus) {
      return new Sighting(State.FAULTY, "it has " + report);
    }
    if (call == HealthCall.NODE || call == HealthCall.STORAGE) {
      return new Sighting(State.HEALTHY, "kubelet v1.37 ignores all of " + report);
    }
    return new Sighting(State.UNKNOWN, "it has only " + report);
  }

  /** The old sidecar reads a missing condition as normal. */
  private static Sighting ofLegacy(Message parent) {
    Optional<LegacyCondition> abnormal =
        LegacyCondition.in(parent).filter(LegacyCondition::abnormal);
    if (abnormal.isEmpty()) {
      return new Sighting(State.HEALTHY, "it has no abnormal volume_condition");
    }
    return new Sighting(State.FAULTY, "it is abnormal: " + Report.quote(abnormal.get().message()));
  }

  @Override
  public String toString() {
    return String.valueOf(legacy == null ? call : legacy);
  }
}
