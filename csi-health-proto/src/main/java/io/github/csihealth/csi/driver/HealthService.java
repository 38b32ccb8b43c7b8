package io.github.csihealth.csi.driver;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.collect.ImmutableList.toImmutableList;
import static io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH_VALUE;
import static io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type.LIST_VOLUME_HEALTH_VALUE;

import com.google.common.collect.ImmutableList;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.Alpha;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Adds volume health to the services of a CSI driver, which can be generated from any csi.proto
 * since v1.0, into classes of any name.
 *
 * <pre>{@code
 * HealthService health =
 *     HealthService.on(threads)
 *         .volumes(request -> disks.find(request.volumeId()).map(this::healthOf))
 *         .list(request -> healthOfBrokenDisks());
 * server.addService(health.addTo(controller.bindService()));
 * }</pre>
 *
 * <p>The driver offers the capabilities of those sources that it has. A source that fails is never
 * taken for health: the caller gets the status that the source {@linkplain HealthSource#get
 * throws}, or DEADLINE_EXCEEDED if the source takes too long.
 *
 * <p>Secrets of the request are removed from all that the caller gets, and from the log. The logger
 * with the name of this class tells what a source throws and what was changed to make a report
 * valid, once for each problem.
 *
 * <p>Instances are immutable and safe for use by several threads.
 */
@Alpha("the health calls are alpha in CSI v1.14")
public final class HealthService {

  /** Shorter than callers usually wait, so that they learn what is wrong. */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  private final Executor threads;
  private final Duration timeout;
  private final ImmutableList<HealthMethod> methods;
  private final VolumeConditions conditions;

  private HealthService(
      Executor threads,
      Duration timeout,
      ImmutableList<HealthMethod> methods,
      VolumeConditions conditions) {
    this.threads = threads;
    this.timeout = timeout;
    this.methods = methods;
    this.conditions = conditions;
  }

  /**
   * A service that calls its sources on these threads, for up to 10 seconds each. There should be
   * enough of them for the calls that may hang at the same time.
   */
  public static HealthService on(Executor threads) {
    return on(threads, DEFAULT_TIMEOUT);
  }

  /** A service that calls its sources on these threads, for up to this time each. */
  public static HealthService on(Executor threads, Duration timeout) {
    return new HealthService(
        threads, timeout, ImmutableList.of(), new VolumeConditions(false, null, null, null));
  }

  /** The health of one volume for the controller; empty if there is no such volume. */
  public HealthService volumes(HealthSource<Optional<VolumeHealthReport>> source) {
    var calls = volumeCalls("volumes", source);
    return with(conditions.withVolumes(calls))
        .with(
            ControllerGrpc.getControllerGetVolumeHealthMethod(),
            GET_VOLUME_HEALTH_VALUE,
            call -> calls.get(HealthRequest.of(call)).thenApply(HealthResponses::volumeResponse));
  }

  /**
   * The health of all unhealthy volumes for the controller, by volume id. Callers then need not ask
   * for each volume. It works only together with {@link #volumes}.
   *
   * <p>A volume that is left out counts as healthy. If the health of some volumes cannot be told
   * now, report {@link VolumeHealthReport#UNKNOWN} for them. If that of none can be told, throw an
   * exception.
   */
  public HealthService list(HealthSource<Map<String, VolumeHealthReport>> source) {
    var log = new ProblemLog("list");
    var calls =
        calls("list", request -> new SafeReports(request, log).unhealthy(source.get(request)));
    return with(conditions.withList(calls))
        .with(
            ControllerGrpc.getControllerListVolumeHealthMethod(),
            LIST_VOLUME_HEALTH_VALUE,
            new ListPages(calls)::page);
  }

  /**
   * Also tells health as drivers did before CSI v1.13, for clusters with a
   * csi-external-health-monitor-controller of v0.18 or older, which makes Events of it. The
   * driver's own answers to ListVolumes and ControllerGetVolume then say for each volume whether it
   * is abnormal, and why. The driver must offer at least one of these calls.
   *
   * <p>The answers wait for {@link #list}, or without it for {@link #volumes}, which get no secrets
   * here. ListVolumes uses at most 128 threads for {@link #volumes}, and waits for one timeout in
   * total. If a source fails, the volume is abnormal with the message {@code HealthUnknown},
   * because the sidecar reads a missing condition as a recovery. The RPC still succeeds for its
   * other callers.
   */
  public HealthService volumeConditions() {
    return with(conditions.offered());
  }

  private HealthService with(VolumeConditions changed) {
    return new HealthService(threads, timeout, methods, changed);
  }

  /** The health of one volume as a node sees it; empty if the node does not know the volume. */
  public HealthService nodeVolumes(HealthSource<Optional<VolumeHealthReport>> source) {
    var calls = volumeCalls("nodeVolumes", source);
    return with(
        NodeGrpc.getNodeGetVolumeHealthMethod(),
        NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH_VALUE,
        call -> calls.get(HealthRequest.of(call)).thenApply(HealthResponses::nodeVolumeResponse));
  }

  /**
   * The health of the driver's storage backends as a node sees them. At most 16 conditions are
   * sent, since the kubelet takes no more: the worst ones.
   */
  public HealthService storage(HealthSource<StorageHealthReport> source) {
    var log = new ProblemLog("storage");
    var findings = new LastFindings<StorageHealthReport>(StorageHealthReport::after);
    var calls =
        calls(
            "storage",
            request -> {
              var safe = new SafeReports(request, log).storage(source.get(request));
              return HealthMapping.toMessage(findings.continued("", safe));
            });
    return with(
        NodeGrpc.getNodeGetStorageHealthMethod(),
        NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH_VALUE,
        call -> calls.get(HealthRequest.of(call)));
  }

  private <T> SourceCalls<T> calls(String name, HealthSource<T> source) {
    return new SourceCalls<>(source, threads, timeout, new ProblemLog(name));
  }

  private SourceCalls<Optional<VolumeHealth>> volumeCalls(
      String name, HealthSource<Optional<VolumeHealthReport>> source) {
    var log = new ProblemLog(name);
    var findings = new LastFindings<VolumeHealthReport>(VolumeHealthReport::after);
    return calls(
        name,
        request -> {
          Object volume = List.of(request.volumeId(), request.volumePublishPath());
          Optional<VolumeHealthReport> report = source.get(request);
          if (report.isEmpty()) {
            findings.forget(volume);
          }
          return report
              .map(found -> new SafeReports(request, log).volume(request.volumeId(), found))
              .map(
                  safe ->
                      HealthMapping.toMessage(
                          request.volumeId(), findings.continued(volume, safe)));
        });
  }

  private <Q, A> HealthService with(
      MethodDescriptor<Q, A> method, int capability, Function<Q, CompletableFuture<A>> answers) {
    var handler =
        ServerCalls.<Q, A>asyncUnaryCall(
            (call, observer) -> {
              var unused =
                  CompletableFuture.completedFuture(call)
                      .thenCompose(answers)
                      .whenComplete((answer, error) -> reply(observer, answer, error));
            });
    return new HealthService(
        threads,
        timeout,
        ImmutableList.<HealthMethod>builder()
            .addAll(methods)
            .add(new HealthMethod(ServerMethodDefinition.create(method, handler), capability))
            .build(),
        conditions);
  }

  private static <A> void reply(StreamObserver<A> observer, A answer, @Nullable Throwable error) {
    if (error == null) {
      observer.onNext(answer);
      observer.onCompleted();
    } else {
      observer.onError(Status.fromThrowable(error).asRuntimeException());
    }
  }

  /**
   * The Controller or Node service of a driver with the health methods that belong to it. They
   * replace those of the driver, which it has if it was generated from a newer csi.proto. Its other
   * methods stay as they are, but its capabilities now include health.
   */
  public ServerServiceDefinition addTo(ServerServiceDefinition driver) {
    String service = driver.getServiceDescriptor().getName();
    var added =
        methods.stream()
            .filter(method -> method.serviceName().equals(service))
            .collect(toImmutableList());
    checkArgument(!added.isEmpty(), "no source of health belongs to the service %s", service);
    checkArgument(
        added.stream().noneMatch(method -> method.capability() == LIST_VOLUME_HEALTH_VALUE)
            || added.stream().anyMatch(method -> method.capability() == GET_VOLUME_HEALTH_VALUE),
        "list() needs volumes(): callers request each volume that a list omits");
    ServerServiceDefinition all = HealthMethod.add(added, driver);
    return conditions.areOffered() && service.equals(ControllerGrpc.SERVICE_NAME)
        ? conditions.addTo(all)
        : all;
  }
}
