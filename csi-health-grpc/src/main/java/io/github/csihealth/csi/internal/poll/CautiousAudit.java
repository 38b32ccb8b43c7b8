package io.github.csihealth.csi.internal.poll;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.ImmutableSet;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Calls a few of the volumes that a health list omits, for a controller plugin that may know only
 * the volumes of its node. The list omits healthy, deleted and foreign volumes alike.
 *
 * <p>Unlike a {@link CentralAudit}, this audit infers no deletion: {@link MissingVolumes} counts
 * none of its {@code NOT_FOUND} responses. It reports the faults that it finds, and keeps the
 * volumes that the driver does not find from being confirmed. Its calls come last in a poll, so
 * that they take no quota from the others.
 */
public final class CautiousAudit {

  /** Marks the calls of this audit. */
  public static final CallOptions.Key<Boolean> IS_AUDIT =
      CallOptions.Key.createWithDefault("csi-health-audit", false);

  private static final String UNFOUND_ADVICE =
      "the driver does not find it. If its controller knows all volumes, detect deletions with --central-controller or withCentralController";

  private final Channel channel;
  private final Options options;
  private final Problems problems;
  private final HealthTracker tracker;
  private final AuditSize size;
  private final PollOrder<String> order = PollOrder.ofController();
  private final Rotation amongUnfound = new Rotation();
  private final Rotation amongOthers = new Rotation();

  /** The volumes that this controller has been seen to have. */
  private final Set<String> everFound = new HashSet<>();

  /** The volumes whose last response said that the driver lacks them, unless listed since. */
  private final Set<String> unfound = new HashSet<>();

  /** Alternates, so that samples of one volume also take turns between the two rotations. */
  private boolean roundsUp;

  CautiousAudit(Channel channel, Options options, Problems problems, HealthTracker tracker) {
    this.channel = ClientInterceptors.intercept(channel, new Marker());
    this.options = options;
    this.problems = problems;
    this.tracker = tracker;
    size = new AuditSize(options.auditSize(), options.time());
  }

  void recordFailedList(ListResult list) {
    size.recordFailedList(list.outcome());
  }

  /** Records the per-volume calls that a poll has made for other reasons. */
  void recordOtherCalls(GetResults<String> responses) {
    responses.reports().forEach(this::recordFound);
    // After an outage, each of many volumes would wait long for its next call.
    boolean looksLikeOutage =
        !responses.hasReports() || responses.notFound().size() > options.auditSize();
    if (!looksLikeOutage) {
      unfound.addAll(responses.notFound());
    }
  }

  /**
   * What the audit has found.
   *
   * @param faults the reports with conditions, from this poll
   * @param unfound the volumes that a list does not confirm by omitting them, from any poll
   * @param hasFoundHealthyVolume whether a call of this poll has shown that the backend works
   */
  record Result(
      Map<String, VolumeHealthReport> faults, Set<String> unfound, boolean hasFoundHealthyVolume) {
    static final Result NONE = new Result(Map.of(), Set.of(), /* hasFoundHealthyVolume= */ false);
  }

  /**
   * Calls the next sample of the omitted volumes, and publishes the faults that it has.
   *
   * @param inDoubt the omitted volumes that this poll has called already
   */
  Result run(Poll poll, ListResult list, Set<String> inDoubt) {
    forgetUnpolled(poll.volumes());
    unfound.removeIf(list::includes);
    Set<String> sample =
        takeSample(poll, volume -> !list.includes(volume) && !inDoubt.contains(volume));
    // Collected apart, so that the advice comes first, and is not truncated.
    var problemsOfCalls = new Problems();
    var faults = new HashMap<String, VolumeHealthReport>();
    GetResults<String> responses = call(poll.driver(), sample, problemsOfCalls);
    unfound.addAll(responses.notFound());
    responses.reports().forEach((volume, report) -> recordReport(volume, report, faults));
    tracker.recordAndPublishAll(faults);
    for (String volume : faults.keySet()) {
      problems.add("the list", "it omits an unhealthy volume", volume);
    }
    unfound.stream()
        .filter(volume -> !inDoubt.contains(volume))
        .forEach(volume -> problems.add("no report", UNFOUND_ADVICE, volume));
    problems.addAll(problemsOfCalls);
    return new Result(
        faults,
        Collections.unmodifiableSet(unfound),
        responses.reports().containsValue(VolumeHealthReport.HEALTHY));
  }

  private void forgetUnpolled(FluentIterable<String> polled) {
    ExpectedVolumes.removeUnpolled(polled, unfound);
    // This set has nearly all volumes, and a few surplus ones do no harm.
    if (everFound.size() > polled.size()) {
      ExpectedVolumes.removeUnpolled(polled, everFound);
    }
  }

  /**
   * Up to half of a sample repeats the calls for unfound volumes. Otherwise a new volume, or one
   * that was called during an outage, would stay unconfirmed for a whole round.
   */
  private Set<String> takeSample(Poll poll, Predicate<String> isEligible) {
    int count = size.takeNext(poll.volumes().size());
    if (count == 0) {
      return Set.of();
    }
    roundsUp = !roundsUp;
    int half = (roundsUp ? count + 1 : count) / 2;
    List<String> repeated = amongUnfound.takeNext(unfound.stream().filter(isEligible), half);
    List<String> others =
        amongOthers.takeNext(
            poll.streamVolumes().filter(isEligible).filter(volume -> !repeated.contains(volume)),
            count - repeated.size());
    return ImmutableSet.<String>builder().addAll(repeated).addAll(others).build();
  }

  private GetResults<String> call(
      ControllerFeatures driver, Set<String> sample, Problems problemsOfCalls) {
    if (sample.isEmpty()) {
      return new GetResults<>(); // A poll without calls would end the backoff of all volumes.
    }
    VolumeRpc<String> rpc = driver.rpcs().volumeRpc(channel, options);
    GetResults<String> responses =
        new GetCalls<>(rpc, options, order, problemsOfCalls, (_, _) -> {}, _ -> {})
            .callAll(sample, /* spread= */ Duration.ZERO, /* firstCallsIgnoreBudget= */ false);
    int answered = responses.reports().size() + responses.notFound().size();
    size.recordCalls(
        answered,
        /* failed= */ sample.size() - order.backingOff().size() - answered,
        responses.hasTransientFailure());
    return responses;
  }

  /** Records the report of an audited volume, and adds it to the faults if it has any. */
  private void recordReport(
      String volume, VolumeHealthReport report, Map<String, VolumeHealthReport> faults) {
    if (mayMeanNotFound(volume, report)) {
      unfound.add(volume);
      return;
    }
    recordFound(volume, report);
    if (!report.faults().isEmpty()) {
      faults.put(volume, report);
    }
  }

  /**
   * Whether the report may only say that this controller lacks the volume. Some drivers call such a
   * volume inaccessible, although it may be on another node, or have moved there.
   */
  private boolean mayMeanNotFound(String volume, VolumeHealthReport report) {
    if (report.faults().stream().anyMatch(fault -> fault.reason().equals("VolumeNotFound"))) {
      return true;
    }
    if (!report.has(INACCESSIBLE)) {
      return false;
    }
    // Any volume that was never found is a sign of a per-node controller.
    return !everFound.contains(volume) || !everFound.containsAll(unfound);
  }

  /**
   * Records that the driver has the volume. A wholly unknown report changes nothing, because a
   * driver that cannot check single volumes would otherwise turn all of its PVCs unknown.
   */
  private void recordFound(String volume, VolumeHealthReport report) {
    if (report.state() == HealthState.UNKNOWN) {
      return;
    }
    unfound.remove(volume);
    if (!report.has(INACCESSIBLE)) {
      everFound.add(volume);
    }
  }

  /** Sets {@link #IS_AUDIT} on each call. */
  private static final class Marker implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions callOptions, Channel next) {
      return next.newCall(method, callOptions.withOption(IS_AUDIT, true));
    }
  }
}
