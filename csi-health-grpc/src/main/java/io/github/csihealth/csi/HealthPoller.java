package io.github.csihealth.csi;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.annotations.VisibleForTesting;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.csi.internal.libraries.Libraries;
import io.github.csihealth.csi.internal.poll.CautiousAudit;
import io.github.csihealth.csi.internal.poll.ControllerPoller;
import io.github.csihealth.csi.internal.poll.Options;
import io.github.csihealth.model.Alpha;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Polls the controller plugin of a CSI driver for the health of its volumes. The driver must
 * support {@code ControllerGetVolumeHealth}, which the poller calls for each volume. If the driver
 * also supports {@code ControllerListVolumeHealth}, the poller lists first, and needs far fewer of
 * those calls. For drivers from before CSI v1.13, it reads the {@code VolumeCondition} of {@code
 * ListVolumes} and {@code ControllerGetVolume}.
 *
 * <pre>{@code
 * HealthPoller poller =
 *     HealthPoller.on(channel)
 *         .withSecrets(volumeHandle -> secretOf(volumeHandle))
 *         .onReport((volumeHandle, report) -> show(volumeHandle, report));
 * Map<String, VolumeHealthReport> reports = poller.poll(volumeHandles, unhealthyHandles);
 * }</pre>
 *
 * <table class="striped">
 * <caption>Defaults</caption>
 * <tr><th>Option</th><th>Default</th></tr>
 * <tr><td>{@linkplain #on(Channel, Duration) Timeout per call}</td><td>15 seconds</td></tr>
 * <tr><td>{@link #withMaxCalls withMaxCalls}</td><td>32 concurrent calls</td></tr>
 * <tr><td>{@link #spreadOver spreadOver}</td>
 *     <td>Calls are made as fast as the driver responds</td></tr>
 * <tr><td>{@link #withSecrets withSecrets}, {@link #withListSecrets withListSecrets}</td>
 *     <td>No secrets are sent</td></tr>
 * <tr><td>{@link #withAuditSize withAuditSize}</td><td>Up to 32 volumes per poll</td></tr>
 * <tr><td>{@link #withCentralController withCentralController}</td><td>Disabled</td></tr>
 * <tr><td>{@link #onReport onReport}, {@link #onFailure(Consumer) onFailure}</td>
 *     <td>No callback</td></tr>
 * </table>
 *
 * <p>The poller only reads health. To also write it to PersistentVolumeClaims (PVCs), use {@code
 * HealthMonitor} with a {@code CsiSource}. Both are in {@code csi-health-runtime}, and run a poller
 * for you.
 *
 * <p>Keep one poller per driver, because it remembers earlier polls. A method that sets an option
 * returns a new poller without that state, so set all options before the first poll. A poller is
 * not thread-safe.
 *
 * <h2>Terms</h2>
 *
 * <ul>
 *   <li>A <i>per-volume call</i> is {@code ControllerGetVolumeHealth} or {@code
 *       ControllerGetVolume}.
 *   <li>A <i>list</i> is all pages of {@code ControllerListVolumeHealth} or {@code ListVolumes}. It
 *       is <i>complete</i> if every page was received. A <i>health list</i> is one from {@code
 *       ControllerListVolumeHealth}, and may omit healthy volumes.
 *   <li>A <i>legacy driver</i> is one from before CSI v1.13, which reports a {@code
 *       VolumeCondition}.
 *   <li>A report is <i>certain</i> if it is safe to store. For example, a volume's entry on one
 *       page is not certain until the list has ended, because a later page may add conditions.
 * </ul>
 *
 * <h2>Lists</h2>
 *
 * <p>A driver that advertises {@code LIST_VOLUME_HEALTH} must also advertise {@code
 * GET_VOLUME_HEALTH}, as CSI requires. Otherwise the poller does not poll it: {@link #poll} returns
 * no reports, and {@link #problem()} says why. A legacy driver needs only one of {@code
 * LIST_VOLUMES} and {@code GET_VOLUME}.
 *
 * <p>A list ends only with an empty {@code next_token}, and restarts once after {@code ABORTED}. It
 * fails on a repeated token or after 10,000 pages. Pages shrink from 1,000 volumes down to 125 if
 * they exceed gRPC's message size limit, and grow again later.
 *
 * <p>A failed list is fetched again at once, or in the next poll if the driver was throttling. If
 * that fails too, the poll calls the driver for each volume. Each later poll tries the list first.
 * The exception is a list that times out: as long as the per-volume calls succeed, such a list is
 * retried with exponential backoff.
 *
 * <p>The pages of a failed list can add conditions, but remove none. If a volume has stored
 * conditions that this poller has not seen, its report is {@linkplain VolumeHealthReport#combine
 * partly unknown}, so that storing it keeps them.
 *
 * <p>A legacy driver's {@code ListVolumes} should include healthy volumes too. So if it omits a
 * volume, or the volume's {@code VolumeCondition}, the volume does not count as recovered. A list
 * without any {@code VolumeCondition} is fetched again only after 60 polls, or to confirm a
 * deletion.
 */
@Alpha("the health calls are alpha in CSI v1.14")
@CheckReturnValue
public final class HealthPoller {

  private final Channel channel;
  private final Options options;
  private final ControllerPoller poller;

  @VisibleForTesting
  HealthPoller(Channel channel, Options options) {
    this.channel = channel;
    this.options = options;
    this.poller = new ControllerPoller(channel, options);
  }

  /** Returns a poller for the driver on this channel, with the default timeout per call. */
  public static HealthPoller on(Channel channel) {
    return on(channel, Options.DEFAULT_TIMEOUT);
  }

  /** Returns a poller for the driver on this channel, with the given timeout per call. */
  public static HealthPoller on(Channel channel, Duration timeout) {
    Libraries.requireProtobuf();
    return new HealthPoller(channel, new Options(timeout));
  }

  /**
   * Returns a new poller that makes at most this many concurrent calls.
   *
   * @throws IllegalArgumentException if {@code maxCalls} is not positive
   */
  public HealthPoller withMaxCalls(int maxCalls) {
    return new HealthPoller(channel, options.withMaxCalls(maxCalls));
  }

  /**
   * Returns a new poller that spreads the calls of each poll evenly over the given time, so that a
   * poll takes about that long. This applies only to polls that make one call per volume in place
   * of a list. While the driver throttles calls, a poll can take about twice as long.
   *
   * @throws IllegalArgumentException if {@code time} is negative
   */
  public HealthPoller spreadOver(Duration time) {
    checkArgument(!time.isNegative(), "the time is negative: %s", time);
    return new HealthPoller(channel, options.withSpread(time));
  }

  /**
   * Returns a new poller that sends secrets with each per-volume call.
   *
   * @param secrets returns the secrets for a volume handle, or an empty map for none. It runs on
   *     the polling thread before each call. If it throws, the poll skips that volume and
   *     continues, and {@link #problem()} includes the exception's message
   */
  public HealthPoller withSecrets(Function<String, Map<String, String>> secrets) {
    return new HealthPoller(channel, options.withSecrets(secrets));
  }

  /**
   * Returns a new poller that sends secrets with list calls.
   *
   * @param secrets returns the secrets, and is called before each list. If it throws, the list
   *     fails, and {@link #problem()} includes the exception's message
   */
  public HealthPoller withListSecrets(Supplier<Map<String, String>> secrets) {
    return new HealthPoller(channel, options.withListSecrets(secrets));
  }

  /**
   * Returns a new poller that audits at most this many volumes per poll.
   *
   * <p>A health list omits healthy and deleted volumes alike. After each list, the poller therefore
   * calls the driver for some of the omitted volumes, in turn. It reports the faults that it finds.
   * A volume that the driver does not find is not {@linkplain #isConfirmed confirmed} until a call
   * for it succeeds, or a list includes it. It does not count as {@linkplain #missingVolumes
   * missing}, because it may belong to another node.
   *
   * <p>The audit begins with one volume. It grows while its calls succeed, so slowly that it leaves
   * enough of a quota for the lists, and shrinks if a call or a list fails. If no call has ever
   * worked, the poller tries just one after every 60 polls.
   *
   * @param size zero turns the audit off, so that a list confirms every volume that it omits
   * @throws IllegalArgumentException if {@code size} is negative
   */
  public HealthPoller withAuditSize(int size) {
    return new HealthPoller(channel, options.withAuditSize(size));
  }

  /**
   * Returns whether a call belongs to the {@linkplain #withAuditSize audit} of a controller plugin
   * that is not {@linkplain #withCentralController central}. Such calls can fail for good in a
   * correct setup, so a {@code ClientInterceptor} that counts failures may want to skip them.
   */
  public static boolean isAuditCall(CallOptions call) {
    return call.getOption(CautiousAudit.IS_AUDIT);
  }

  /**
   * Returns a new poller that assumes that the controller plugin knows every polled volume, and so
   * detects more deleted volumes. {@link #missingVolumes} then includes volumes that this poller
   * has never seen, such as those deleted before it started. The exception is a driver whose {@code
   * ListVolumes} uses IDs other than the volume handles. With such a driver, a volume still counts
   * as missing only if this poller has seen it before.
   *
   * <p>The {@linkplain #withAuditSize audit} then proves deletions too, and has its full size as
   * soon as one call has worked.
   *
   * @param isCentral whether the plugin knows every volume. Leave it false for a controller plugin
   *     that runs on each node, or the volumes of other nodes are reported missing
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
   * <p>To protect a backend that is down or throttling, a poll skips volumes once many calls have
   * failed. In a total outage, a poll makes fewer than 200 calls. {@code NOT_FOUND} does not count
   * as such a failure. A volume whose calls keep failing is also retried with exponential backoff,
   * skipping up to 7 polls in a row. There is no backoff after a timeout, {@code UNAVAILABLE} or
   * throttling, so that the end of an outage is noticed at once. A skipped volume is not
   * {@linkplain #isConfirmed confirmed}. The order of the calls is unspecified.
   *
   * @param volumes the handles of all bound volumes. Each gets its own call if the driver cannot
   *     list, or if two lists in a row have failed
   * @param unhealthy the handles of the volumes that have stored conditions. Each gets its own call
   *     if a list omits it, because the omission alone does not prove a recovery
   * @return the reports that are certain, by volume handle. Keep the last known health of all other
   *     volumes. After a failure the map may repeat earlier reports; see {@link #isConfirmed}. If
   *     nothing has changed, it is the same instance as last time
   */
  @CanIgnoreReturnValue
  public Map<String, VolumeHealthReport> poll(
      Collection<String> volumes, Collection<String> unhealthy) {
    return poller.poll(volumes, unhealthy, options.spread());
  }

  /**
   * Polls the driver once like {@link #poll}, but ignores {@link #spreadOver}. Use it to get health
   * quickly, for example at startup.
   */
  @CanIgnoreReturnValue
  public Map<String, VolumeHealthReport> pollNow(
      Collection<String> volumes, Collection<String> unhealthy) {
    return poller.poll(volumes, unhealthy, Duration.ZERO);
  }

  /**
   * Returns whether the last poll checked this volume successfully. Pass this method to {@code
   * ClaimHealthController.confirm}.
   *
   * <p>Being confirmed is not the same as having a report. After a failed list, {@link #poll}
   * repeats earlier reports, and those volumes are not confirmed. Nor is a volume whose health the
   * driver reports as unknown. A healthy volume that a complete list omits has no report, but is
   * confirmed, unless the {@linkplain #withAuditSize audit} has not found it.
   */
  public boolean isConfirmed(String volumeHandle) {
    return poller.isConfirmed(volumeHandle);
  }

  /**
   * Returns the handles of the volumes that were deleted on the backend. Pass them to {@code
   * ClaimHealthController.reportMissing}.
   *
   * <p>A volume counts as missing if this poller has seen it before, a complete list omits it, and
   * two calls for it have returned {@code NOT_FOUND}. The calls of the {@linkplain #withAuditSize
   * audit} do not count. It stays missing until the driver reports its health again.
   *
   * <p>{@link #withCentralController} relaxes these conditions. The volume need not have been seen,
   * and the audit's calls count. And no list is needed if the driver has {@code
   * ControllerGetVolumeHealth} but cannot list.
   */
  public Set<String> missingVolumes() {
    return poller.missingVolumes();
  }

  /**
   * Returns why the last poll was incomplete, in one line of at most 300 characters, or empty if it
   * was complete. The secrets that the poll sent are redacted.
   */
  public Optional<String> problem() {
    return poller.problemsOfLastPoll().text();
  }

  /**
   * Returns the gRPC status codes of the failed calls that left the last poll incomplete. Use them
   * instead of searching the text of {@link #problem()}, which is truncated and quotes the driver.
   *
   * <p>The set is empty if the poll was complete, even if a list succeeded only when it was
   * retried. It is also empty if the poll had only other problems, such as a malformed response or
   * an exception from a callback.
   *
   * @return an immutable set, in the order in which {@link Status.Code} declares the codes
   */
  public Set<Status.Code> problemCodes() {
    return poller.problemsOfLastPoll().codes();
  }

  /**
   * Returns whether you should wait for your whole list interval before the next poll. The list
   * interval is the time that you choose to leave between two lists. The result can change, so
   * check it after each poll.
   *
   * <p>The result does not say whether the driver can list, or whether the last list succeeded:
   *
   * <ul>
   *   <li>It is true if the poll relied on a list.
   *   <li>It is also true if the poll fell back from a failed list to per-volume calls, and either
   *       every call failed, or one failed for a volume that worked before. Those calls may have
   *       used up a quota, which must refill before a list can succeed.
   *   <li>It is false if the driver cannot list, if its list carries no health, or if its lists
   *       fail while its per-volume calls work as before. A poll then makes one call per volume and
   *       lasts about as long as the time set with {@link #spreadOver}, so count that time toward
   *       your poll interval.
   * </ul>
   *
   * <p>Call {@code spreadOver} before the first poll, not in response to this method, because it
   * returns a new poller without the state of this one.
   */
  public boolean needsListInterval() {
    return poller.needsListInterval();
  }
}
