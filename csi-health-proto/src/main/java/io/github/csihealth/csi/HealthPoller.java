package io.github.csihealth.csi;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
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
 * Asks the controller of a CSI driver for the health of its volumes: by lists, or one by one, as
 * its capabilities allow. Drivers from before CSI v1.13 are asked for the {@code VolumeCondition}
 * that they report.
 *
 * <pre>{@code
 * HealthPoller poller =
 *     HealthPoller.on(channel)
 *         .withSecrets(volumeHandle -> secretOf(volumeHandle))
 *         .onReport((volumeHandle, report) -> show(volumeHandle, report));
 * Map<String, VolumeHealthReport> reports = poller.poll(volumeHandles, unhealthyHandles);
 * }</pre>
 *
 * <p>A method that sets an option returns another poller, which knows nothing yet: set all options
 * before the first poll. A poller is not safe for use by several threads at once.
 */
@Alpha("the health calls are alpha in CSI v1.14")
public final class HealthPoller {

  /**
   * The input of one poll. Its volumes are a view that may have duplicates, as a copy is costly.
   */
  private record Poll(
      Generation generation,
      boolean canList,
      FluentIterable<String> volumes,
      Collection<String> unhealthy,
      Duration spread) {}

  private final Channel channel;
  private final Options options;
  private final Problems problems = new Problems();
  private final ListCalls listCalls;
  private final Turns<String> turns = new Turns<>();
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

  /** A poller whose calls may take 15 seconds each. */
  public static HealthPoller on(Channel channel) {
    return on(channel, Options.DEFAULT_TIMEOUT);
  }

  /** A poller whose calls may take this time each. */
  public static HealthPoller on(Channel channel, Duration timeout) {
    return new HealthPoller(channel, new Options(timeout));
  }

  /**
   * Limits the calls that run at the same time. By default, these are 32.
   *
   * @throws IllegalArgumentException if there may be none
   */
  public HealthPoller withMaxCalls(int maxCalls) {
    return new HealthPoller(channel, options.withMaxCalls(maxCalls));
  }

  /**
   * Spreads the calls of each poll evenly over this time, if it calls for each volume. The poll
   * then takes about as long. By default, the calls are made as fast as they are answered.
   *
   * @throws IllegalArgumentException if the time is negative
   */
  public HealthPoller spreadOver(Duration time) {
    checkArgument(!time.isNegative(), "the time is negative: %s", time);
    return new HealthPoller(channel, options.withSpread(time));
  }

  /**
   * Sends secrets when one volume is asked for.
   *
   * @param secrets gives the secrets for a volume handle; an empty map for none. It is called
   *     before each call, in the thread that polls. If it throws, {@link #problem()} tells the
   *     message, and the poll goes on with the other volumes
   */
  public HealthPoller withSecrets(Function<String, Map<String, String>> secrets) {
    return new HealthPoller(channel, options.withSecrets(secrets));
  }

  /**
   * Sends secrets when the driver lists its volumes.
   *
   * @param secrets gives the secrets, before each list. If it throws, the list fails, and {@link
   *     #problem()} tells the message
   */
  public HealthPoller withListSecrets(Supplier<Map<String, String>> secrets) {
    return new HealthPoller(channel, options.withListSecrets(secrets));
  }

  /**
   * Declares that the controller knows every polled volume. {@link #missingVolumes} then includes
   * volumes that this poller has never seen, such as those deleted before it started. Because
   * health lists omit healthy volumes, each poll also checks that up to 32 of those still exist,
   * and reports any fault that it finds. While these checks only fail, one is tried after every 60
   * polls. If ListVolumes uses other IDs than the volume handles, a volume must still have been
   * seen.
   *
   * @param isCentral false by default. Leave it so for a controller that runs on each node, or the
   *     volumes of other nodes are reported missing
   */
  public HealthPoller withCentralController(boolean isCentral) {
    return new HealthPoller(channel, options.withCentral(isCentral));
  }

  /**
   * Passes on each report that {@link #poll} will return, as soon as it is certain.
   *
   * @param onReport takes a volume handle and its report, in the thread that polls. If it throws an
   *     exception, {@link #problem()} tells, and the poll goes on
   */
  public HealthPoller onReport(BiConsumer<String, VolumeHealthReport> onReport) {
    return new HealthPoller(channel, options.withOnReport(onReport));
  }

  /**
   * Passes on each volume whose own call fails, without waiting for the end of the poll, for {@code
   * ClaimHealthController.reportFailure}.
   *
   * @param onFailure takes a volume handle, like {@link #onReport}
   */
  public HealthPoller onFailure(Consumer<String> onFailure) {
    return new HealthPoller(channel, options.withOnFailure(onFailure));
  }

  /**
   * Asks for the health of all volumes. It does not throw if the driver fails; {@link #problem()}
   * tells, and names volumes without a report. If the thread is interrupted, it ends at once and
   * leaves the thread interrupted.
   *
   * <p>A poll makes no further per-volume calls after a RESOURCE_EXHAUSTED that is not about the
   * message size. The same holds once {@link #withMaxCalls maxCalls} calls in a row, or four times
   * as many in total, have timed out or returned UNAVAILABLE.
   *
   * <p>A volume whose calls fail again and again is left out of some polls: of 7 in a row at most.
   *
   * @param volumes the handles of all bound volumes. Each of them is asked for if the driver cannot
   *     list, or if its list fails for another reason than throttling
   * @param unhealthy the handles of volumes with stored conditions. They are asked for if a list
   *     lacks them, since that alone does not prove a recovery
   * @return what is certain, by volume handle. Leave the health of other volumes as it is. The same
   *     map as last time if nothing changed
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
   * Like {@link #poll}, but ignores {@link #spreadOver}, for example to get health quickly at
   * startup.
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
    Generation generation = Generation.of(capabilities);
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
   * Whether the last poll checked this volume successfully. After a failed list, {@link #poll}
   * repeats earlier reports, which are not confirmed. A healthy volume that a complete list omits
   * has no report, but is.
   */
  public boolean isConfirmed(String volumeHandle) {
    return confirmed.test(volumeHandle);
  }

  /**
   * The volumes that were deleted on the backend, for {@code ClaimHealthController.reportMissing}:
   * this poller has seen them (or see {@link #withCentralController}), a complete list omits them,
   * and two calls have returned NOT_FOUND. A volume stays missing until the driver reports its
   * health again.
   */
  public Set<String> missingVolumes() {
    return missing.missing();
  }

  /** Why the last poll was not complete, in one line of at most 300 characters; empty if it was. */
  public Optional<String> problem() {
    return problem;
  }

  /**
   * Whether polling currently relies on lists. It is false if the driver cannot list, lists no
   * health, or responds only to per-volume calls, so check it after each poll. A poll then makes
   * one call per volume, and lasts about as long as the {@link #spreadOver} that you set before the
   * first poll: count that time toward your interval. Do not set the option in response to this
   * method, because that returns a new poller without the state of this one.
   */
  public boolean lists() {
    return lists;
  }
}
