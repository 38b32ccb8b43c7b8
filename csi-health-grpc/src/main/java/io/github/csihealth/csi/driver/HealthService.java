package io.github.csihealth.csi.driver;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import com.google.common.base.Ticker;
import com.google.common.collect.ImmutableList;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.internal.libraries.Libraries;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.model.Alpha;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.ServerServiceDefinition;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;

/**
 * Adds the volume health RPCs to the gRPC services of a CSI driver. The driver's classes can be
 * generated from any {@code csi.proto} since v1.0, and can have any names.
 *
 * <pre>{@code
 * HealthService health =
 *     HealthService.of()
 *         .volumes(request -> backend.disk(request.volumeId()))
 *         .list(request -> backend.disks())
 *         .createdVolumes(() -> createdVolumes)
 *         .storage(request -> healthOfBackend());
 * server.addService(health.addTo(controller.bindService()));
 * server.addService(health.addTo(node.bindService()));
 * }</pre>
 *
 * <p>{@code backend} is the client of your storage system, and {@code createdVolumes} is the
 * driver's own record of its volume IDs, with which the service {@linkplain #createdVolumes reports
 * deleted volumes}. <b>An unreachable backend is a fault that your source must return:</b>
 *
 * <pre>{@code
 * private StorageHealthReport healthOfBackend() {
 *   try {
 *     // Throws IOException only if there is no response, and does so before the service times out.
 *     backend.ping(Duration.ofSeconds(5));
 *     return StorageHealthReport.HEALTHY;
 *   } catch (IOException noResponse) {
 *     // This is the fault to report. An exception would leave the CSINode healthy.
 *     return StorageHealthReport.of(
 *         new StorageHealthCondition(
 *             StorageHealthStatusType.STORAGE_UNREACHABLE, "NoResponse", "a ping has failed"));
 *   }
 * }
 * }</pre>
 *
 * <p>Set a {@link HealthSource} for each RPC that you support, and the driver advertises the
 * matching capabilities. Then pass each of the driver's services to {@link #addTo}:
 *
 * <ul>
 *   <li>The Controller service takes {@link #volumes}, and optionally {@link #list}. Their health
 *       is stored on PersistentVolumeClaims (PVCs). For thousands of volumes, see {@link
 *       #scanInBackground}.
 *   <li>The Node service takes {@link #nodeVolumes}, whose health is stored on pods, and {@link
 *       #storage}, whose health is stored on the node's CSINode.
 * </ul>
 *
 * <p>A source returns reports, such as {@link VolumeHealthReport#HEALTHY}. If it {@linkplain
 * HealthSource#get throws}, the RPC fails, and the stored health stays as it is: no fault is
 * cleared, and none is added. <b>Only the first 128 bytes of a message are sent</b>, so put what
 * matters first. {@link #volumes} has the rules for reasons and messages.
 *
 * <p>By default, the sources run on daemon threads of the service, each call of a source has a
 * {@linkplain #of(Duration) timeout} of 10 seconds, and the legacy {@link #volumeConditions
 * VolumeCondition} is not reported. The logger named after this class {@linkplain #addTo logs} what
 * goes wrong.
 *
 * <p>Instances are immutable and thread-safe, so each method that sets an option returns a new one.
 * Error Prone rejects a call that ignores it.
 *
 * @see HealthResponses
 */
@Alpha("the health calls are alpha in CSI v1.14")
@CheckReturnValue
public final class HealthService {

  /**
   * The timeout of each call of a source. It is shorter than the usual deadline of a caller, so
   * that the caller receives this service's error before it gives up.
   */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  private final SourcePipelines pipelines;
  private final ImmutableList<HealthMethod> nodeMethods;
  private final ControllerSources controller;

  /**
   * The RPCs for {@link #controller}, which {@link #addTo} creates. All copies with the same
   * controller sources share them, and so share one background scan.
   */
  private final Supplier<ControllerRpcs> controllerRpcs;

  private final boolean hasVolumeConditions;

  private HealthService(
      SourcePipelines pipelines,
      ImmutableList<HealthMethod> nodeMethods,
      ControllerSources controller,
      Supplier<ControllerRpcs> controllerRpcs,
      boolean hasVolumeConditions) {
    this.pipelines = pipelines;
    this.nodeMethods = nodeMethods;
    this.controller = controller;
    this.controllerRpcs = controllerRpcs;
    this.hasVolumeConditions = hasVolumeConditions;
  }

  /**
   * Returns a service without any sources yet, with the default timeout of 10 seconds per call of a
   * source. {@link #of(Duration)} describes its threads, and what happens to a call that hangs.
   */
  public static HealthService of() {
    return of(DEFAULT_TIMEOUT);
  }

  /**
   * Returns a service without any sources yet, with the given timeout per call of a source.
   *
   * <p>Each call of a source gets a daemon thread of the service, so a call that hangs delays no
   * other. Idle threads end after a minute, so there is nothing to close.
   *
   * <p>Equal requests share one call of a source. So the source runs in the gRPC {@code Context} of
   * the RPC that started it, but without that RPC's deadline and cancellation. If the source
   * exceeds the timeout, it is interrupted, the RPC fails with {@code DEADLINE_EXCEEDED}, and a
   * later result is dropped.
   *
   * <p>A call that ignores the interrupt keeps its thread. Equal requests then fail for one
   * timeout, and the next one calls the source again. That backoff doubles with each call that
   * hangs, up to 64 timeouts.
   *
   * <p>To keep such calls from piling up, the service limits its threads. At a limit, the RPC fails
   * with {@code RESOURCE_EXHAUSTED}:
   *
   * <ul>
   *   <li>A source gets at most 16 threads for one volume, for the list, or for the storage.
   *   <li>All sources together get at most 1,000 threads.
   *   <li>While 500 threads are busy, a call that hangs is not retried.
   * </ul>
   *
   * @throws IllegalArgumentException if the timeout is not positive
   */
  public static HealthService of(Duration timeout) {
    return on(SourceThreads.newDaemonPool(), timeout);
  }

  /**
   * Returns a service like {@link #of()} does, whose sources run on your executor. {@link
   * #on(Executor, Duration)} says what the executor must do.
   */
  public static HealthService on(Executor threads) {
    return on(threads, DEFAULT_TIMEOUT);
  }

  /**
   * Returns a service like {@link #of(Duration)} does, whose sources run on your executor. Use it
   * if a source needs the state of your framework's threads.
   *
   * @param threads runs the sources. It needs a platform thread for each call that may hang
   *     concurrently, as a cached thread pool has. It must run each task, or reject it with an
   *     exception. If it discards a task, as {@code DiscardPolicy} does, all later equal requests
   *     fail, such as those for that volume
   * @throws IllegalArgumentException if the timeout is not positive
   */
  public static HealthService on(Executor threads, Duration timeout) {
    requireNonNull(threads, "threads");
    requireNonNull(timeout, "timeout");
    checkArgument(
        timeout.compareTo(Duration.ZERO) > 0, "the timeout must be positive, not %s", timeout);
    Libraries.requireProtobuf();
    return onThreads(new SourceThreads(threads), timeout);
  }

  static HealthService onThreads(SourceThreads threads, Duration timeout) {
    return of(
        new SourcePipelines(threads, SourceThreads.daemons(), Ticker.systemTicker(), timeout));
  }

  static HealthService of(SourcePipelines pipelines) {
    return new HealthService(
        pipelines,
        ImmutableList.of(),
        ControllerSources.NONE,
        lazyRpcs(ControllerSources.NONE, pipelines),
        /* hasVolumeConditions= */ false);
  }

  private static Supplier<ControllerRpcs> lazyRpcs(
      ControllerSources sources, SourcePipelines pipelines) {
    return Suppliers.memoize(() -> new ControllerRpcs(sources, pipelines));
  }

  /**
   * Returns a service that also implements {@code ControllerGetVolumeHealth} with this source. It
   * is for the controller plugin only. The kubelet never calls it, so a node plugin needs {@link
   * #nodeVolumes} instead.
   *
   * <p>The source looks up one volume on the backend:
   *
   * <ul>
   *   <li>If the backend has the volume, return its health.
   *   <li>If the backend confirms that the volume does not exist, return empty. Set {@link
   *       #createdVolumes}, so that the service reports a deleted volume as a fault.
   *   <li>If the backend cannot tell, as when the controller cannot reach it, throw an exception,
   *       preferably gRPC's {@code UNAVAILABLE}. The PVC then keeps its last known health.
   * </ul>
   *
   * <p><b>Reasons and messages.</b> A reason is a CamelCase name such as {@code ReplicaDown},
   * without spaces, hyphens or dots. {@link VolumeHealthCondition} has the exact rule, and a report
   * rewrites a reason that breaks it. A report keeps 1,024 bytes of a message, but CSI allows only
   * 128 bytes of UTF-8 for a message or a reason. The service truncates a longer one, and ends a
   * truncated reason with a hash. It logs each of these changes. The same applies to all other
   * sources.
   *
   * <p><b>Unknown health.</b> A wholly {@linkplain VolumeHealthReport#UNKNOWN unknown} report fails
   * the RPC, because a caller such as kubelet v1.37 would treat it as healthy.
   *
   * <p>If a report is only partly unknown, as after {@link VolumeHealthReport#combine}, the
   * response has its faults and a last entry with status 0 and the reason {@code HealthUnknown}. A
   * caller may ignore that entry, so the service also repeats the volume's earlier conditions until
   * all checks succeed. The repeated conditions come first and end with a status-0 entry {@code
   * LastKnownHealth}, so that a poller does not take them for the result of a new check.
   *
   * <p>The earlier conditions are kept in memory. After a restart of the driver, a response has
   * only the faults of the checks that work, so the kubelet clears those of a check that still
   * fails.
   *
   * @param source returns the health of the requested volume, or empty if the backend does not have
   *     it. That fails the RPC with {@code NOT_FOUND}, unless {@link #createdVolumes} has the ID
   */
  public HealthService volumes(HealthSource<Optional<VolumeHealthReport>> source) {
    return withController(controller.withVolumes(requireNonNull(source, "source")));
  }

  /**
   * Returns a service that also implements {@code ControllerListVolumeHealth} with this source, so
   * that callers need not poll each volume. You must also set {@link #volumes}, whose limits on
   * reasons and messages apply here too.
   *
   * <p>Return every volume that the backend has, including the healthy ones. A volume that the
   * source omits counts as healthy, unless {@link #createdVolumes} has its ID. Pass a source that
   * returns only faults to {@link #listFaults} instead.
   *
   * <p>The response leaves out healthy volumes, except for those that have recovered. If a list had
   * a volume with a fault or with unknown health, and the source says that it is healthy, the
   * volume is listed without conditions, so that callers need no RPC to confirm that. This lasts
   * for 15 minutes from the first such list, for up to 100,000 volumes. Then at most ten volumes
   * leave each list, because a caller may check each for a deletion. A restart forgets the
   * recoveries.
   *
   * <p>If you cannot determine the health of some volumes, return {@link
   * VolumeHealthReport#UNKNOWN} for them. If you cannot determine it for any, throw an exception.
   *
   * <p>While a volume's health is wholly or partly unknown, the list repeats its earlier
   * conditions, followed by an entry with status 0 and the reason {@code LastKnownHealth}. It
   * forgets them once a source finds the volume healthy or gone. They are kept in memory, so a
   * restart forgets them too. A fault that only {@link #volumes} has returned, for a volume that no
   * list had, is not repeated.
   *
   * @param source returns the reports by the volume ID that {@code CreateVolume} returned. It must
   *     include all unhealthy volumes. The service splits them into pages. A report with an empty
   *     ID is left out and logged
   */
  public HealthService list(HealthSource<Map<String, VolumeHealthReport>> source) {
    return withController(
        controller.withList(requireNonNull(source, "source"), /* onlyFaults= */ false));
  }

  /**
   * Returns a service like {@link #list} does, for a source that returns only the unhealthy
   * volumes, as one that reads a backend's alerts does. A volume that the source omits counts as
   * healthy, even if {@link #createdVolumes} has its ID. The source may still return some healthy
   * volumes.
   *
   * <p>Prefer {@code list} if the backend has an inventory. This source cannot show that a volume
   * is gone, so the service must look up all volumes in turns, and a deletion among 3,000 volumes
   * can go unnoticed for 60 lists. Nor can it show that a deleted volume is back, so each one needs
   * a lookup for each list. If more than 50 are deleted, or more than a list has time for, some are
   * unknown between their lookups.
   *
   * @param source returns the reports of all unhealthy volumes, by the volume ID that {@code
   *     CreateVolume} returned. It must throw if it cannot read all of them
   */
  public HealthService listFaults(HealthSource<Map<String, VolumeHealthReport>> source) {
    return withController(
        controller.withList(requireNonNull(source, "source"), /* onlyFaults= */ true));
  }

  /**
   * Returns a service that reports a volume as {@code Inaccessible/VolumeNotFound} if the driver
   * has created it, and the {@link #volumes} source returns empty for it. This applies to all
   * health that the Controller service reports, but never to {@link #nodeVolumes}.
   *
   * <p>The record of the IDs must outlast a restart. {@code CreateVolume} adds an ID after it has
   * created the disk, and {@code DeleteVolume} removes the ID before it deletes the disk. The
   * service reads the record before and after a lookup, so neither RPC looks like a deletion. A
   * driver without such a record needs the options that {@code CsiSource}, in {@code
   * csi-health-runtime}, describes.
   *
   * <p><b>Outages.</b> A backend can look empty, as with the credentials of the wrong account. So
   * when a volume goes missing, the service looks up at most four other volumes, unless another
   * lookup has found one meanwhile. If it finds one, it looks up the missing volume again, and
   * reports the deletion. Otherwise the health is unknown: a list says so, and an RPC for that
   * volume fails with {@code UNAVAILABLE}. The deletion of a driver's only volume needs no such
   * proof.
   *
   * <p><b>Lists.</b> An inventory can lag, so only a lookup of one volume proves its deletion, and
   * only a lookup ends it. After each call of the {@link #list} source, the service looks up 50 of
   * the created volumes that it omits, four at a time, with the secrets of the list request. The
   * volumes take turns, and up to half of the turns go to those whose last lookup has failed. The
   * lookups stop early after {@code RESOURCE_EXHAUSTED}, {@code UNAUTHENTICATED} or a timeout.
   *
   * <p>A list waits for its lookups for at most half of the timeout, and half of the time until its
   * caller's deadline. Those that end later serve the next list.
   *
   * <p>Until its next turn, an omitted volume is listed as follows:
   *
   * <ul>
   *   <li>If its last lookup has found it healthy or deleted, that result counts. It expires only
   *       if lookups stop early so often that the volume misses two rounds of turns.
   *   <li>Any other fault could end without a scan showing it, and so could a deletion if the
   *       source is {@link #listFaults} or finds no volume. Each list checks up to 50 such faults
   *       again, in addition to the turns. A fault that is not checked again counts for one minute,
   *       or until a list has had it. With {@link #scanInBackground}, it counts for the maximum
   *       age.
   *   <li>If its last lookup has failed, or has found a fault that no longer counts, it is unknown,
   *       and the list repeats its earlier conditions.
   *   <li>Otherwise it is unknown too, or counts as healthy with {@code listFaults}.
   * </ul>
   *
   * @param ids returns the current IDs. It is called concurrently and for each lookup, so it should
   *     return a thread-safe set that is kept in memory. While it throws, a volume that the backend
   *     lacks has unknown health, and lists use the last IDs, or fail if there are none
   */
  public HealthService createdVolumes(Callable<? extends Collection<String>> ids) {
    return withController(controller.withCreated(new CreatedVolumes(requireNonNull(ids, "ids"))));
  }

  /**
   * Returns a service that calls the {@link #list} source in the background, and serves lists from
   * its latest result. Use it if a scan of all volumes can take longer than the timeout.
   *
   * <p>The first scan starts in {@link #addTo}, and each later one a quarter of {@code maxAge}
   * after the previous one has ended. The pause is shorter if a scan takes more than a quarter of
   * {@code maxAge}. A scan is interrupted after {@code maxAge}.
   *
   * <p>A scan's result is served until {@code maxAge} after its start, even if later scans fail.
   * For as long, it also fills the gaps of later scans, such as the volumes of a lost page. If a
   * scan fails or loses more than 50 volumes, it is repeated once without a pause, unless it was
   * throttled. Without a result, a list waits for a running scan until the timeout, and otherwise
   * fails with {@code UNAVAILABLE}.
   *
   * <p>{@code ControllerGetVolumeHealth} is answered from the scan if that has the volume as
   * healthy, and the request has no secrets. Any other volume is looked up, and lists prefer that
   * result to a scan that began earlier. While no scan is recent enough, at most 100 volumes a
   * minute are looked up, and the RPC fails with {@code RESOURCE_EXHAUSTED} for the others.
   *
   * <p>A scan belongs to no RPC, so it has no secrets and needs the driver's own credentials. A
   * list request with secrets fails with {@code FAILED_PRECONDITION}.
   *
   * <p>Scans run on daemon threads of their own. They pause after an hour without a health RPC,
   * until the next one. To stop them earlier, pass an {@code ExecutorService} to {@link #on}, and
   * shut it down.
   *
   * @param maxAge for how long a new fault or a recovery may go unreported. Allow at least three
   *     times the duration of a scan, and keep it well below the time for which operators wait
   *     before they act on a fault
   * @throws IllegalArgumentException if {@code maxAge} is not positive
   */
  public HealthService scanInBackground(Duration maxAge) {
    requireNonNull(maxAge, "maxAge");
    checkArgument(maxAge.isPositive(), "the maximum age must be positive, not %s", maxAge);
    return withController(controller.withMaxScanAge(maxAge));
  }

  /**
   * Returns a service that also reports health in the legacy {@code VolumeCondition} from before
   * CSI v1.13. Use it for clusters that run {@code csi-external-health-monitor-controller} v0.18 or
   * older, which turns that condition into Events.
   *
   * <p>The driver's own responses to {@code ListVolumes} and {@code ControllerGetVolume} then say
   * for each volume whether it is abnormal, and why. The driver must support at least one of these
   * RPCs.
   *
   * <p>The condition has one message, which joins the reasons and messages of the report. If the
   * result exceeds 128 bytes, the service truncates it and logs that.
   *
   * <p>{@code ControllerGetVolume} waits for the {@link #volumes} source. {@code ListVolumes} waits
   * for the {@link #list} source, whose result also serves the later pages for up to a minute.
   * Without one, it calls the {@code volumes} source for each volume, on at most 128 threads, and
   * waits for one timeout in total, or longer to prove a deletion. The sources receive no secrets
   * from these RPCs.
   *
   * <p>If a source fails, the volume is abnormal with a message that starts with {@code
   * HealthUnknown}, because the sidecar reads a missing condition as a recovery. The RPC still
   * succeeds for its other callers.
   */
  public HealthService volumeConditions() {
    return new HealthService(
        pipelines, nodeMethods, controller, controllerRpcs, /* hasVolumeConditions= */ true);
  }

  /**
   * Returns a service that also implements {@code NodeGetVolumeHealth} with this source. {@code
   * MountHealth} in {@code csi-health-mount} is a ready-made one. The kubelet stores the result in
   * the status of the pods that use the volume, not on its PVC.
   *
   * <p><b>If this node cannot use the volume, return an {@code INACCESSIBLE} condition.</b> That
   * includes a volume in use that was deleted on the backend, and one whose data the node cannot
   * reach. An exception or an empty result only fails the RPC, so a healthy pod stays healthy.
   * Throw only if the check itself has failed, so that you do not know whether the volume works. A
   * source that is still waiting at the service's timeout reports nothing either, so give your
   * check a shorter timeout, as described for {@link #storage}.
   *
   * <p>Reasons and messages are truncated to 128 bytes, and unknown health is sent as described for
   * {@link #volumes}. Kubelet v1.37 ignores the entry {@code HealthUnknown}, and v1.38 stores it as
   * {@code Unknown/HealthUnknown}. With both, it is the repeated conditions that keep a fault
   * stored while its check fails. This RPC does not mark them with {@code LastKnownHealth}.
   *
   * @param source returns the health of the requested volume as seen from this node, or empty if
   *     the node does not know the volume, which fails the RPC with {@code NOT_FOUND}
   */
  public HealthService nodeVolumes(HealthSource<Optional<VolumeHealthReport>> source) {
    var calls = pipelines.forNodeVolumes(source);
    return withRpc(
        HealthMethod.unary(
            NodeGrpc.getNodeGetVolumeHealthMethod(),
            NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH_VALUE,
            request ->
                calls
                    .call(HealthRequest.of(request))
                    .thenApply(findings ->
                        HealthResponses.nodeVolumeResponse(findings.map(VolumeFindings::plain)))));
  }

  /**
   * Returns a service that also implements {@code NodeGetStorageHealth} with this source. The
   * kubelet stores the result on the node's CSINode.
   *
   * <p><b>If this node cannot reach a backend, return a condition with the status {@link
   * io.github.csihealth.model.StorageHealthStatusType#STORAGE_UNREACHABLE STORAGE_UNREACHABLE}.</b>
   * Catch your client's exception for that, as the {@linkplain HealthService example} does. If the
   * source throws, even gRPC's {@code UNAVAILABLE}, or returns {@link StorageHealthReport#UNKNOWN},
   * the RPC fails, and a healthy CSINode stays healthy. Throw only if the check itself has failed,
   * so that you do not know whether the node reaches the backend.
   *
   * <p><b>Give your check a timeout that is shorter than the service's</b>, which is 10 seconds by
   * default. An unreachable backend often does not respond at all, and a source that is still
   * waiting at the service's timeout reports nothing. Check the connection that the node's I/O
   * uses, because volumes can work while a management API is down. If your client has no timeout,
   * run the call on another thread, and start no new call while the last one hangs, because the
   * service does not limit the threads that you start.
   *
   * <p>At most the 16 worst conditions are sent, because the kubelet accepts no more. The others
   * are logged. CSI expresses modes in pairs, so a condition with only a volume mode is sent and
   * stored as four conditions, and one with only an access mode as two. Each of those counts toward
   * the 16. Of equally severe conditions, those that name fewer modes are kept.
   *
   * <p>The reason and the message of each {@link StorageHealthCondition} are truncated to 128
   * bytes, and unknown health is sent as for {@link #nodeVolumes}.
   *
   * @param source returns the health of the driver's storage backends as seen from this node
   */
  public HealthService storage(HealthSource<StorageHealthReport> source) {
    var calls = pipelines.forStorage(source);
    return withRpc(
        HealthMethod.unary(
            NodeGrpc.getNodeGetStorageHealthMethod(),
            NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH_VALUE,
            request -> calls.call(HealthRequest.of(request))));
  }

  private HealthService withController(ControllerSources sources) {
    return new HealthService(
        pipelines, nodeMethods, sources, lazyRpcs(sources, pipelines), hasVolumeConditions);
  }

  private HealthService withRpc(HealthMethod rpc) {
    var methods = ImmutableList.<HealthMethod>builder().addAll(nodeMethods).add(rpc).build();
    return new HealthService(pipelines, methods, controller, controllerRpcs, hasVolumeConditions);
  }

  /**
   * Returns the driver's Controller or Node service with the health RPCs that belong to it.
   * Register the result with your gRPC server in place of the original.
   *
   * <p>The added RPCs replace any of the same name, which a service has if it was generated from a
   * newer {@code csi.proto}. The driver's other RPCs are unchanged, except that its capabilities
   * now include health.
   *
   * <p>The added RPCs redact the secrets of a request from its response or error, and from the log.
   *
   * <p>The logger named after this class logs the exceptions that sources throw, and the changes
   * that were needed to make a report valid, including truncation. It logs each kind of problem
   * once while it lasts, whatever its message. After five lines about the exceptions of one source,
   * it logs at most one more every ten minutes. The changes to that source's reports have a
   * separate limit of the same size.
   *
   * <p>Apply interceptors to the result, or to the whole server. gRPC attaches an interceptor to
   * each method, so one that was applied to {@code driver} would not run for the added RPCs.
   *
   * @param driver the Controller or Node service, as returned by {@code bindService()}
   * @throws IllegalArgumentException if an interceptor was applied to {@code driver}, if no source
   *     is set for this service, if {@link #list} or {@link #createdVolumes} is set without {@link
   *     #volumes}, if {@link #scanInBackground} is set without {@link #list}, or if {@link
   *     #volumeConditions} is set and the Controller service has neither {@code ListVolumes} nor
   *     {@code ControllerGetVolume}
   */
  public ServerServiceDefinition addTo(ServerServiceDefinition driver) {
    String service = driver.getServiceDescriptor().getName();
    boolean isController = service.equals(ControllerGrpc.SERVICE_NAME) && controller.hasSource();
    boolean isNode = service.equals(NodeGrpc.SERVICE_NAME) && !nodeMethods.isEmpty();
    if (!isController && !isNode) {
      throw new IllegalArgumentException(
          "no source of health belongs to the service " + service + ". " + adviceFor(service));
    }
    controller.checkOptionsHaveSources();
    checkArgument(
        driver.getMethods().stream().noneMatch(Interceptors::areAppliedTo),
        "the interceptors of %s would not run for its health RPCs, because they were applied before addTo(). Apply them to its result, or to the server",
        service);
    if (isNode) {
      return HealthMethod.addToService(nodeMethods, driver);
    }
    ControllerRpcs rpcs = controllerRpcs.get();
    ServerServiceDefinition withHealth = HealthMethod.addToService(rpcs.methods(), driver);
    if (hasVolumeConditions) {
      withHealth = new LegacyConditionRewriter(rpcs.legacySources()).wrapService(withHealth);
    }
    rpcs.startScans();
    return withHealth;
  }

  /** Returns advice for a user who has passed a service for which no source is set. */
  private String adviceFor(String service) {
    boolean isController = service.equals(ControllerGrpc.SERVICE_NAME);
    if (!isController && !service.equals(NodeGrpc.SERVICE_NAME)) {
      return "Only %s and %s have health RPCs"
          .formatted(ControllerGrpc.SERVICE_NAME, NodeGrpc.SERVICE_NAME);
    }
    if (nodeMethods.isEmpty() && !controller.hasSource()) {
      return "This HealthService has no sources. It is immutable, so call addTo() on the result of volumes(), nodeVolumes() or storage()";
    }
    return "This HealthService has sources only for %s. Pass that service, or use the HealthService that %s returns"
        .formatted(
            isController ? NodeGrpc.SERVICE_NAME : ControllerGrpc.SERVICE_NAME,
            isController ? "volumes()" : "nodeVolumes() or storage()");
  }
}
