package io.github.csihealth.testkit.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.internal.NettyVersions;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A CSI driver on a Unix socket, in the process of the test. The test sets its health and faults.
 *
 * <pre>{@code
 * try (FakeDriver driver = FakeDriver.start()) {
 *   driver.setHealth("vol-1", FakeDriver.entry(DEGRADED, "ReplicaDown", "1 of 3 replicas is down"));
 *   driver.failNext(CsiMethods.LIST_VOLUME_HEALTH, Status.UNAVAILABLE);
 *   // Call driver.channel(), or connect to driver.endpoint().
 * }
 * }</pre>
 *
 * <p>By default it is ready, knows no volumes, and offers all four health calls. It sends what the
 * test sets, even if the CSI specification forbids it. All other CSI methods are UNIMPLEMENTED
 * until the test sets an {@link #answer}.
 *
 * <p>It is safe for use by many threads.
 */
public final class FakeDriver implements AutoCloseable {

  public static final String DEFAULT_NAME = "fake.csihealth.example";

  static final int KEPT_CALLS = 1000;

  /** Room for the name of the socket in the longest path that a socket can have. */
  private static final int MAX_DIRECTORY_BYTES = 80;

  private final GoodDriver good = new GoodDriver();
  private final Scripts scripts = new Scripts(this::cut);
  private final UnixEndpoint endpoint;
  private final @Nullable Path ownDirectory;
  private final UnixChannel channel;
  private volatile @Nullable UnixServer server;

  private FakeDriver(UnixEndpoint endpoint, @Nullable Path ownDirectory) {
    this.endpoint = endpoint;
    this.ownDirectory = ownDirectory;
    this.channel = UnixChannel.dial(endpoint);
    scripts.of(CsiMethods.GET_PLUGIN_INFO).normally(request -> good.info());
    scripts.of(IdentityGrpc.getGetPluginCapabilitiesMethod()).normally(request -> good.services());
    scripts.of(CsiMethods.PROBE).normally(request -> good.probe());
    scripts
        .of(CsiMethods.CONTROLLER_GET_CAPABILITIES)
        .normally(request -> good.controllerCapabilities());
    scripts.of(CsiMethods.LIST_VOLUME_HEALTH).normally(good::list);
    scripts.of(CsiMethods.GET_VOLUME_HEALTH).normally(good::get);
    scripts.of(CsiMethods.NODE_GET_CAPABILITIES).normally(request -> good.nodeCapabilities());
    scripts.of(CsiMethods.NODE_GET_VOLUME_HEALTH).normally(good::getOnNode);
    scripts.of(CsiMethods.NODE_GET_STORAGE_HEALTH).normally(request -> good.storage());
    restart();
  }

  /** Starts a driver on a socket in a temporary directory of its own. */
  public static FakeDriver start() {
    NettyVersions.requireUsable();
    try {
      Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
      boolean fits = temporary.toString().getBytes(UTF_8).length <= MAX_DIRECTORY_BYTES;
      Path directory = Files.createTempDirectory(fits ? temporary : Path.of("/tmp"), "csi");
      return new FakeDriver(
          UnixEndpoint.parse(directory.resolve("csi.sock").toString()), directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Starts a driver on this socket, whose directory must exist.
   *
   * @throws UncheckedIOException if another server listens there
   */
  public static FakeDriver start(UnixEndpoint endpoint) {
    NettyVersions.requireUsable();
    return new FakeDriver(endpoint, null);
  }

  /** The socket to connect to. */
  public UnixEndpoint endpoint() {
    return endpoint;
  }

  /** A channel to the driver. It connects again after {@link #restart}. */
  public Channel channel() {
    return channel.channel();
  }

  // Identity and capabilities

  /** Sets the driver's name. */
  public FakeDriver named(String name) {
    good.name = name;
    return this;
  }

  public String name() {
    return good.name;
  }

  /** Sets whether the driver says that it is ready. */
  public FakeDriver ready(boolean isReady) {
    good.isReady = isReady;
    return this;
  }

  /** Sets what the controller offers. Health calls that are not offered are UNIMPLEMENTED. */
  public FakeDriver controllerCapabilities(ControllerServiceCapability.RPC.Type... types) {
    good.controllerCapabilities = List.of(types);
    return this;
  }

  /**
   * Makes it a driver from before CSI v1.13: instead of the health calls, it offers
   * VOLUME_CONDITION with LIST_VOLUMES and GET_VOLUME. Choose one of these by {@link
   * #controllerCapabilities}. A volume with conditions is abnormal, and their texts are the
   * message. Lists name healthy volumes too.
   */
  public FakeDriver playVolumeConditions() {
    good.hasVolumeConditions = true;
    scripts.of(CsiMethods.LIST_VOLUMES).normally(good::listWithConditions);
    scripts.of(CsiMethods.GET_VOLUME).normally(good::getWithCondition);
    return controllerCapabilities(
        ControllerServiceCapability.RPC.Type.LIST_VOLUMES,
        ControllerServiceCapability.RPC.Type.GET_VOLUME);
  }

  /**
   * Like {@link #playVolumeConditions}, for the node plugin: instead of the health calls, it offers
   * VOLUME_CONDITION with GET_VOLUME_STATS.
   */
  public FakeDriver playNodeVolumeConditions() {
    good.hasNodeVolumeConditions = true;
    scripts.of(CsiMethods.NODE_GET_VOLUME_STATS).normally(good::statsWithCondition);
    return nodeCapabilities(NodeServiceCapability.RPC.Type.GET_VOLUME_STATS);
  }

  /** Sets what the node offers. Health calls that are not offered are UNIMPLEMENTED. */
  public FakeDriver nodeCapabilities(NodeServiceCapability.RPC.Type... types) {
    good.nodeCapabilities = List.of(types);
    return this;
  }

  // Health

  /** Sets all conditions of a volume. Without conditions it is healthy. */
  public FakeDriver setHealth(String volumeId, VolumeHealthEntry... entries) {
    return setHealth(volumeId, List.of(entries));
  }

  /** Sets all conditions of a volume. Without conditions it is healthy. */
  public FakeDriver setHealth(String volumeId, List<VolumeHealthEntry> entries) {
    good.volumes.put(volumeId, List.copyOf(entries));
    return this;
  }

  /** Sets that nothing is wrong with a volume. */
  public FakeDriver healthy(String volumeId) {
    return setHealth(volumeId);
  }

  /** Removes a volume: it is NOT_FOUND from now on. */
  public FakeDriver forget(String volumeId) {
    good.volumes.remove(volumeId);
    return this;
  }

  /** Sets all conditions of the storage backends. Without conditions they are healthy. */
  public FakeDriver setStorageHealth(StorageBackendHealth... conditions) {
    good.storageHealth = List.of(conditions);
    return this;
  }

  // Lists

  /** Sets the largest number of volumes on a page. */
  public FakeDriver pageSize(int entries) {
    good.pageSize = entries;
    return this;
  }

  /** Sets whether healthy volumes are listed too. By default they are not. */
  public FakeDriver listHealthy(boolean isListed) {
    good.listsHealthy = isListed;
    return this;
  }

  /** Sets what to do before each page but the first of a list. It is given the request. */
  public FakeDriver betweenPages(Consumer<ControllerListVolumeHealthRequest> action) {
    good.betweenPages = action;
    return this;
  }

  // Faults and other answers

  /** Makes the next call fail. Faults and answers for next calls are used in the order set. */
  public FakeDriver failNext(MethodDescriptor<?, ?> method, Status status) {
    return failNext(method, DriverFault.status(status));
  }

  /** Makes the next call have a fault. */
  public FakeDriver failNext(MethodDescriptor<?, ?> method, DriverFault fault) {
    return failNext(method, fault, request -> true);
  }

  /** Makes the next call with a matching request have a fault. */
  public <Q> FakeDriver failNext(
      MethodDescriptor<Q, ?> method, DriverFault fault, Predicate<? super Q> requests) {
    scripts.of(method).next(requests, (request, reply) -> fault.happenTo(reply));
    return this;
  }

  /** Makes all calls fail until {@link #recover}. */
  public FakeDriver fail(MethodDescriptor<?, ?> method, Status status) {
    return fail(method, DriverFault.status(status));
  }

  /** Makes all calls have a fault until {@link #recover}. */
  public FakeDriver fail(MethodDescriptor<?, ?> method, DriverFault fault) {
    return fail(method, fault, request -> true);
  }

  /** Makes all calls with matching requests have a fault until {@link #recover}. */
  public <Q> FakeDriver fail(
      MethodDescriptor<Q, ?> method, DriverFault fault, Predicate<? super Q> requests) {
    scripts.of(method).always(requests, (request, reply) -> fault.happenTo(reply));
    return this;
  }

  /** Delays all answers to a method until {@link #recover}. */
  public FakeDriver delay(MethodDescriptor<?, ?> method, Duration delay) {
    scripts.of(method).delay(delay);
    return this;
  }

  /**
   * Answers all calls of a method by a function until {@link #recover}. To make a call fail, the
   * function can throw a {@link io.grpc.StatusRuntimeException}.
   */
  public <Q, R> FakeDriver answer(MethodDescriptor<Q, R> method, Function<Q, R> answer) {
    Script<Q, R> script = scripts.of(method);
    script.always(request -> true, script.answer(answer));
    return this;
  }

  /** Sets the answers to the next calls of a method, such as the pages of a list. */
  @SafeVarargs
  public final <Q, R> FakeDriver answerNext(MethodDescriptor<Q, R> method, R... answers) {
    Script<Q, R> script = scripts.of(method);
    for (R answer : answers) {
      script.next(request -> true, script.answer(request -> answer));
    }
    return this;
  }

  /** Ends all faults, delays and set answers of a method. */
  public FakeDriver recover(MethodDescriptor<?, ?> method) {
    scripts.of(method).recover();
    return this;
  }

  // Calls

  /** How often a method was called, including calls that failed. */
  public int calls(MethodDescriptor<?, ?> method) {
    return scripts.of(method).calls();
  }

  /** The last thousand requests of a method, with the secrets that were sent. */
  public <Q> List<Q> requests(MethodDescriptor<Q, ?> method) {
    return scripts.of(method).requests();
  }

  /** The last thousand calls of all methods. */
  public List<RecordedCall> recordedCalls() {
    return scripts.calls();
  }

  /**
   * Checks that the recorded calls had a deadline, without which a driver that hangs blocks its
   * caller for ever, and the authority "localhost", since strict servers refuse the path of a
   * socket.
   *
   * @throws AssertionError if a call had not
   */
  public void checkCalls() {
    for (RecordedCall call : recordedCalls()) {
      if (call.timeLeft().isEmpty()) {
        throw new AssertionError(call.method() + " was called without a deadline");
      }
      if (!call.authority().equals("localhost")) {
        throw new AssertionError(
            "%s was called with authority %s instead of localhost"
                .formatted(call.method(), call.authority()));
      }
    }
  }

  // Stop and restart

  /** Stops the driver: running calls are cancelled and the socket is deleted. */
  public synchronized FakeDriver stop() {
    if (server != null) {
      server.close();
      server = null;
    }
    return this;
  }

  /** Starts the driver again on the same socket. What the test has set stays. */
  public synchronized FakeDriver restart() {
    stop();
    UnixServer.Builder builder = UnixServer.builder(endpoint);
    scripts.services().forEach(builder::service);
    try {
      server = builder.start();
    } catch (IOException e) {
      channel.close();
      throw new UncheckedIOException(e);
    }
    forgetFailures();
    return this;
  }

  /** Else the next call may fail because the last one did. */
  private void forgetFailures() {
    var isDone = new CountDownLatch(1);
    channel.channel().enterIdle();
    // gRPC may do this later, on another thread, but it keeps the order.
    channel
        .channel()
        .notifyWhenStateChanged(ConnectivityState.TRANSIENT_FAILURE, isDone::countDown);
    Uninterruptibles.awaitUninterruptibly(isDone);
  }

  private void cut(ServerCall<?, ?> call) {
    UnixServer running = server;
    if (running != null) {
      running.disconnect(call);
    }
  }

  /** Stops the driver for good. */
  @Override
  public synchronized void close() {
    channel.close();
    stop();
    if (ownDirectory != null) {
      try {
        Files.deleteIfExists(ownDirectory);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Override
  public String toString() {
    return "FakeDriver[" + name() + " at " + endpoint + "]";
  }

  // Messages

  /** One condition of a volume. */
  public static VolumeHealthEntry entry(
      VolumeHealthErrorType status, String reason, String message) {
    return entry(status.getNumber(), reason, message);
  }

  /** One condition of a volume, whose status may be a number that CSI does not know. */
  public static VolumeHealthEntry entry(int status, String reason, String message) {
    return VolumeHealthEntry.newBuilder()
        .setStatusValue(status)
        .setReason(reason)
        .setMessage(message)
        .build();
  }

  /** The health of a volume. */
  public static VolumeHealth health(String volumeId, VolumeHealthEntry... entries) {
    return health(volumeId, List.of(entries));
  }

  static VolumeHealth health(String volumeId, List<VolumeHealthEntry> entries) {
    return VolumeHealth.newBuilder().setVolumeId(volumeId).addAllHealthStatuses(entries).build();
  }

  /** A page of a list. The token of the last page is empty. */
  public static ControllerListVolumeHealthResponse page(String nextToken, VolumeHealth... entries) {
    return ControllerListVolumeHealthResponse.newBuilder()
        .addAllEntries(Arrays.asList(entries))
        .setNextToken(nextToken)
        .build();
  }
}
