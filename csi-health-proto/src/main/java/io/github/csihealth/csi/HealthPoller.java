package io.github.csihealth.csi;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.github.csihealth.csi.internal.poll.Audit;
import io.github.csihealth.csi.internal.poll.Capabilities;
import io.github.csihealth.csi.internal.poll.GetCalls;
import io.github.csihealth.csi.internal.poll.HealthRpcs;
import io.github.csihealth.csi.internal.poll.ListCalls;
import io.github.csihealth.csi.internal.poll.ListSchedule;
import io.github.csihealth.csi.internal.poll.MissingVolumes;
import io.github.csihealth.csi.internal.poll.Options;
import io.github.csihealth.csi.internal.poll.PollOrder;
import io.github.csihealth.csi.internal.poll.Problems;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.model.Alpha;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ProvenHealth;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Polls the controller plugin of a CSI driver for the health of its volumes. Depending on the
 * driver's capabilities, it calls {@code ControllerListVolumeHealth}, {@code
 * ControllerGetVolumeHealth} for each volume, or both. For drivers from before CSI v1.13, it reads
 * the {@code VolumeCondition} of {@code ListVolumes} and {@code ControllerGetVolume}.
 *
 * <pre>{@code
 * HealthPoller poller =
 *     HealthPoller.on(channel)
 *         .withSecrets(volumeHandle -> secretOf(volumeHandle))
 *         .onReport((volumeHandle, report) -> show(volumeHandle, report));
 * Map<String, VolumeHealthReport> reports = poller.poll(volumeHandles, unhealthyHandles);
 * }</pre>
 *
 * <p>The poller only reads health. To also write it to PersistentVolumeClaims (PVCs), use {@code
 * HealthMonitor} with a {@code CsiSource}. Both are in {@code csi-health-runtime}, and run a poller
 * for you.
 *
 * <p>Keep one poller per driver, because it remembers earlier polls. A method that sets an option
 * returns a new poller without that state, so set all options before the first poll. A poller is
 * not thread-safe.
 */
@Alpha("the health calls are alpha in CSI v1.14")
public final class HealthPoller {

  /**
   * The input of one poll. Its volumes are a view that may have duplicates, as a copy is costly.
   */
  private record Poll(
      HealthRpcs generation,
      boolean canList,
      FluentIterable<String> volumes,
      Collection<String> unhealthy,
      Duration spread) {}

  private final Channel channel;
  private final Options options;
  private final Problems problems = new Problems();
  private final ListCalls listCalls;
  private final PollOrder<String> turns = new PollOrder<>();
  private final ProvenHealth health = new ProvenHealth();
  private final ListSchedule listSchedule = new ListSchedule();
  private final MissingVolumes missing;
  private final Audit audit = new Audit();
  private boolean lists;
  private Predicate<String> confirmed = volume -> false;
  private Optional<String> problem = Optional.empty();

  private HealthPoller(Channel channel, Options options) {
    this.channel = channel;
    this.options = options;
    this.missing = new MissingVolumes(options.isCentral());
    this.listCalls = new ListCalls(ControllerGrpc.newBlockingStub(channel), options, problems);
  }

  /** Returns a poller for the driver on this channel, with a timeout of 15 seconds per call. */
  public static HealthPoller on(Channel channel) {
    return on(channel, Options.DEFAULT_TIMEOUT);
  }

  /** Returns a poller for the driver on this channel, with the given timeout per call. */
  public static HealthPoller on(Channel channel, Duration timeout) {
    return new HealthPoller(channel, new Options(timeout));
  }

  /**
   * Returns a new poller that makes at most this many concurrent calls. The default is 32.
   *
   * @throws IllegalArgumentException if {@code maxCalls} is not positive
   */
  public HealthPoller withMaxCalls(int maxCalls) {
    return new HealthPoller(channel, options.withMaxCalls(maxCalls));
  }

  /**
   * Returns a new poller that spreads the calls of each poll evenly over the given time, so that a
   * poll takes about that long. This applies only to polls that make one call per volume; see
   * {@link #lists}. By default, calls are made as fast as the driver responds.
   *
   * @throws IllegalArgumentException if {@code time} is negative
   */
  public HealthPoller spreadOver(Duration time) {
    checkArgument(!time.isNegative(), "the time is negative: %s", time);
    return new HealthPoller(channel, options.withSpread(time));
  }

  /**
   * Returns a new poller that sends secrets with each per-volume call. By default, none are sent.
   *
   * @param secrets returns the secrets for a volume handle, or an empty map for none. It runs on
   *     the polling thread before each call. If it throws, the poll skips that volume and
   *     continues, and {@link #problem()} includes the exception's message
   */
  public HealthPoller withSecrets(Function<String, Map<String, String>> secrets) {
    return new HealthPoller(channel, options.withSecrets(secrets));
  }

  /**
   * Returns a new poller that sends secrets with list calls. By default, none are sent.
   *
   * @param secrets returns the secrets, and is called before each list. If it throws, the list
   *     fails, and {@link #problem()} includes the exception's message
   */
  public HealthPoller withListSecrets(Supplier<Map<String, String>> secrets) {
    return new HealthPoller(channel, options.withListSecrets(secrets));
  }

  /**
   * Returns a new poller that assumes that the controller plugin knows every polled volume, and so
   * detects more deleted volumes. {@link #missingVolumes} then includes volumes that this poller
   * has never seen, such as those deleted before it started. The exception is a driver whose {@code
   * ListVolumes} uses IDs other than the volume handles: its volumes must still have been seen.
   *
   * <p>A health list omits healthy and deleted volumes alike. Each poll therefore also calls the
   * driver for up to 32 of the omitted volumes to check that they exist, and reports any fault that
   * it finds. While all of these calls fail, the poller tries just one after every 60 polls.
   *
   * @param isCentral false by default. Leave it false for a controller plugin that runs on each
   *     node, or the volumes of other nodes are reported missing
   */
  public HealthPoller withCentralController(boolean isCentral) {
    return new HealthPoller(channel, options.withCentral(isCentral));
  }

  /**
   * Returns a new poller that passes each report to a callback as soon as it is certain, without
   * waiting for the end of the poll. {@link #poll} still returns the same reports.
   *
   * @param onReport receives a volume handle and its report, on the polling thread. If it throws an
   *     exception, the poll continues, and {@link #problem()} includes the exception
   */
  public HealthPoller onReport(BiConsumer<String, VolumeHealthReport> onReport) {
    return new HealthPoller(channel, options.withOnReport(onReport));
  }

  /**
   * Returns a new poller that notifies a callback as soon as a per-volume call fails, without
   * waiting for the end of the poll. Use it to call {@code ClaimHealthController.reportFailure}.
   *
   * @param onFailure receives the volume handle, on the polling thread. If it throws an exception,
   *     the poll continues, and {@link #problem()} includes the exception
   */
  public HealthPoller onFailure(Consumer<String> onFailure) {
    return new HealthPoller(channel, options.withOnFailure(onFailure));
  }

  /**
   * Polls the driver once for the health of all volumes, and blocks until the poll ends.
   *
   * <p>It does not throw if the driver fails. Check {@link #problem()}, which gives the cause and
   * names volumes without a report. If the thread is interrupted, the method returns immediately
   * and leaves the interrupt flag set.
   *
   * <p>To protect an overloaded driver, a poll makes no further per-volume calls after a {@code
   * RESOURCE_EXHAUSTED} that is not about the message size. It also stops them once {@link
   * #withMaxCalls maxCalls} calls in a row, or four times as many in total, have timed out or
   * returned {@code UNAVAILABLE}. A volume whose calls keep failing is retried with exponential
   * backoff, skipping up to 7 polls in a row.
   *
   * @param volumes the handles of all bound volumes. Each gets its own call if the driver cannot
   *     list, or if the list fails for a reason other than throttling
   * @param unhealthy the handles of the volumes that have stored conditions. Each gets its own call
   *     if a list omits it, because the omission alone does not prove a recovery
   * @return the reports that are certain, by volume handle. Keep the last known health of all other
   *     volumes. After a failure the map may repeat earlier reports; see {@link #isConfirmed}. If
   *     nothing has changed, it is the same instance as last time
   */
  public Map<String, VolumeHealthReport> poll(
      Collection<String> volumes, Collection<String> unhealthy) {
    return poll(volumes, unhealthy, options.spread());
  }

  private Map<String, VolumeHealthReport> poll(
      Collection<String> volumes, Collection<String> unhealthy, Duration spread) {
    confirmed = volume -> false;
    try {
      return ask(volumes, unhealthy, spread);
    } finally {
      problem = problems.end();
    }
  }

  /**
   * Polls the driver once like {@link #poll}, but ignores {@link #spreadOver}. Use it to get health
   * quickly, for example at startup.
   */
  public Map<String, VolumeHealthReport> pollNow(
      Collection<String> volumes, Collection<String> unhealthy) {
    return poll(volumes, unhealthy, Duration.ZERO);
  }

  private Map<String, VolumeHealthReport> ask(
      Collection<String> volumes, Collection<String> unhealthy, Duration spread) {
    Set<Integer> capabilities;
    try {
      capabilities = Capabilities.ofController(channel, options.deadline());
    } catch (StatusRuntimeException e) {
      problems.add("ControllerGetCapabilities", e.getStatus());
      return told(health.failed(Map.of(), unhealthy));
    }
    HealthRpcs generation = HealthRpcs.of(capabilities);
    lists = capabilities.contains(generation.listCapability);
    boolean gets = capabilities.contains(generation.getCapability);
    if (!gets && !(lists && generation.listsAll)) {
      problems.add(
          lists
              ? "the driver offers LIST_VOLUME_HEALTH without GET_VOLUME_HEALTH, which the CSI"
                  + " specification forbids"
              : "the driver does not offer GET_VOLUME_HEALTH");
      return ImmutableMap.of();
    }
    var poll =
        new Poll(
            generation,
            lists,
            FluentIterable.from(lists ? Iterables.concat(volumes, unhealthy) : volumes),
            unhealthy,
            spread);
    missing.retain(poll.volumes);
    if (!lists || (gets && !listSchedule.next())) {
      return pollEach(poll);
    }
    ListCalls.Result list = listCalls.list(generation);
    if (list.outcome() == ListCalls.Outcome.COMPLETE) {
      return gets ? completeByGet(poll, list) : useListAlone(poll, list.reports());
    }
    return gets
            && list.outcome() == ListCalls.Outcome.FAILED
            && !Thread.currentThread().isInterrupted()
        ? fallBack(poll, list.reports())
        : told(health.failed(list.reports(), Map.of(), poll.volumes.toSet(), unhealthy));
  }

  private Map<String, VolumeHealthReport> useListAlone(
      Poll poll, Map<String, VolumeHealthReport> list) {
    poll.volumes
        .filter(volume -> !list.containsKey(volume))
        .toSet()
        .forEach(volume -> problems.add("no report", "the driver lists none", volume));
    return confirm(health.completed(told(list), Map.of(), List.of()));
  }

  /** Calls for the volumes that a complete list leaves in doubt. */
  private Map<String, VolumeHealthReport> completeByGet(Poll poll, ListCalls.Result list) {
    if (listSchedule.isFailing()) {
      turns.resetBackoff(); // An outage has ended. Its failures must not delay recoveries.
    }
    boolean listsAll = poll.generation.listsAll;
    missing.listed(poll.volumes, list, poll.generation);
    Map<String, VolumeHealthReport> listed = told(list.reports());
    // If healthy volumes are listed too, one that is omitted may have any health.
    Set<String> inDoubt =
        Stream.concat(
                poll.unhealthy.stream(), listsAll ? poll.volumes.stream() : missing.suspects())
            .filter(volume -> !listed.containsKey(volume))
            .collect(ImmutableSet.toImmutableSet());
    // Some drivers list all volumes, but tell the health only if they are asked for one.
    lists = !listsAll || inDoubt.size() <= listed.size();
    boolean audits = options.isCentral() && !listsAll;
    Set<String> audited =
        audits
            ? audit.next(
                poll.volumes.stream()
                    .filter(volume -> !listed.containsKey(volume) && !inDoubt.contains(volume)))
            : Set.of();
    GetCalls.Result<String> responses = get(poll, inDoubt, audited);
    audit.completed(audited, responses);
    boolean foundAny = !list.isEmpty() || !responses.reports().isEmpty();
    listSchedule.completed(!listsAll || !listed.isEmpty() || !foundAny);
    if (!responses.notFound().isEmpty()) {
      // A list of only unhealthy volumes does not show that the backend can find the audited ones.
      boolean foundOthers =
          audits
              ? !responses.reports().isEmpty() || listed.containsValue(VolumeHealthReport.HEALTHY)
              : foundAny;
      missing.notFound(responses.notFound(), foundOthers);
    }

    // Healthy audited volumes are left out, so that the result does not vary with the sample.
    Map<String, VolumeHealthReport> found =
        Maps.filterEntries(
            responses.reports(),
            entry -> inDoubt.contains(entry.getKey()) || !entry.getValue().isHealthy());
    Map<String, VolumeHealthReport> reports =
        health.completed(
            listed,
            found,
            listsAll ? List.of() : Sets.difference(responses.unimplemented(), audited));
    told(Maps.filterKeys(reports, responses.unimplemented()::contains));
    Set<String> omitted =
        Maps.filterValues(found, report -> !report.conditions().isEmpty()).keySet();
    // A list that omits one unhealthy volume does not prove that the others are healthy.
    boolean provesAbsent = !listsAll && (!audits || omitted.isEmpty());
    if (audits) {
      omitted.forEach(volume -> problems.add("the list", "it omits an unhealthy volume", volume));
    }
    Set<String> unproven = Sets.union(inDoubt, responses.notFound());
    confirmed =
        volume ->
            reports.containsKey(volume)
                || responses.reports().containsKey(volume)
                || (provesAbsent && !unproven.contains(volume));
    return reports;
  }

  /** Calls for each volume after a list that failed with this part. */
  private Map<String, VolumeHealthReport> fallBack(
      Poll poll, Map<String, VolumeHealthReport> part) {
    listSchedule.failed();
    Map<String, VolumeHealthReport> responses = confirm(getEach(poll));
    lists = responses.isEmpty();
    Map<String, VolumeHealthReport> reports =
        health.failed(part, responses, poll.volumes.toSet(), poll.unhealthy);
    told(Maps.filterKeys(reports, volume -> !responses.containsKey(volume)));
    return reports;
  }

  private Map<String, VolumeHealthReport> pollEach(Poll poll) {
    return confirm(health.completed(ImmutableMap.of(), getEach(poll), List.of()));
  }

  private Map<String, VolumeHealthReport> getEach(Poll poll) {
    lists = false;
    GetCalls.Result<String> responses = get(poll, poll.volumes.toSet(), Set.of());
    boolean foundAny = !responses.reports().isEmpty();
    // While lists fail, NOT_FOUND proves nothing, and they back off only if Get replaces them.
    boolean needsList =
        listSchedule.isFailing() ? !foundAny : missing.notFound(responses.notFound(), foundAny);
    if (needsList) {
      listSchedule.listInNextPoll();
    }
    return responses.reports();
  }

  private Map<String, VolumeHealthReport> confirm(Map<String, VolumeHealthReport> reports) {
    confirmed = reports::containsKey;
    return reports;
  }

  /** Of audited volumes, only bad news is passed on: the list vouches for the rest. */
  private GetCalls.Result<String> get(Poll poll, Set<String> volumes, Set<String> audited) {
    BiConsumer<String, VolumeHealthReport> onReport =
        (volume, report) -> {
          if (!audited.contains(volume) || !report.isHealthy()) {
            tell(volume, report);
          }
        };
    Options calls =
        options.withOnFailure(
            volume -> {
              if (!audited.contains(volume)) {
                tellFailure(volume);
              }
            });
    GetCalls.Result<String> responses =
        new GetCalls<>(poll.generation.getRpc(channel, options), calls, turns, problems, onReport)
            .get(Sets.union(volumes, audited), lists ? Duration.ZERO : poll.spread);
    if (poll.canList) {
      missing.found(responses.reports().keySet(), poll.generation);
    }
    return responses;
  }

  private Map<String, VolumeHealthReport> told(Map<String, VolumeHealthReport> reports) {
    reports.forEach(this::tell);
    return reports;
  }

  private void tell(String volume, VolumeHealthReport report) {
    missing.reported(volume);
    try {
      options.onReport().accept(volume, report);
    } catch (RuntimeException e) {
      problems.add("onReport", e, volume);
    }
  }

  private void tellFailure(String volume) {
    try {
      options.onFailure().accept(volume);
    } catch (RuntimeException e) {
      problems.add("onFailure", e, volume);
    }
  }

  /**
   * Returns whether the last poll checked this volume successfully. Pass this method to {@code
   * ClaimHealthController.confirm}.
   *
   * <p>That is not the same as having a report. After a failed list, {@link #poll} repeats earlier
   * reports, and those volumes are not confirmed. A healthy volume that a complete list omits has
   * no report, but is confirmed.
   */
  public boolean isConfirmed(String volumeHandle) {
    return confirmed.test(volumeHandle);
  }

  /**
   * Returns the handles of the volumes that were deleted on the backend. Pass them to {@code
   * ClaimHealthController.reportMissing}.
   *
   * <p>A volume counts as missing if this poller has seen it before, a complete list omits it, and
   * two calls for it have returned {@code NOT_FOUND}. With {@link #withCentralController}, it need
   * not have been seen. It stays missing until the driver reports its health again.
   */
  public Set<String> missingVolumes() {
    return missing.missing();
  }

  /**
   * Returns why the last poll was incomplete, in one line of at most 300 characters, or empty if it
   * was complete. The secrets that the poll sent are redacted.
   */
  public Optional<String> problem() {
    return problem;
  }

  /**
   * Returns whether polling currently relies on list calls. It is false if the driver cannot list,
   * lists no health, or responds only to per-volume calls. That can change, so check it after each
   * poll.
   *
   * <p>While it is false, a poll makes one call per volume and lasts about as long as the time set
   * with {@link #spreadOver}, so count that time toward your poll interval. Set that option before
   * the first poll, not in response to this method: {@code spreadOver} returns a new poller without
   * the state of this one.
   */
  public boolean lists() {
    return lists;
  }
}
