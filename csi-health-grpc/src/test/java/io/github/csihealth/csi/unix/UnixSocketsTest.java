package io.github.csihealth.csi.unix;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.grpc.ConnectivityState;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.Isolated;

/** {@link UnixChannel} and {@link UnixServer}, each against the other. */
@Isolated("It looks for threads by name, and other tests start threads with the same names.")
@Timeout(600)
@SuppressWarnings("try") // Some servers in a try only have to run.
class UnixSocketsTest {

  private Path directory;
  private UnixEndpoint endpoint;

  @BeforeEach
  void makeDirectory() throws IOException {
    directory = ShortTempDir.create();
    endpoint = UnixEndpoint.parse("unix://" + directory.resolve("csi.sock"));
  }

  /** Fails if a test has left a file in the directory. */
  @AfterEach
  void removeDirectory() throws IOException {
    Files.delete(directory);
  }

  @Test
  void carriesCallsWithALegalAuthority() throws Exception {
    AuthorityRecorder authorities = new AuthorityRecorder();
    try (UnixServer server =
            UnixServer.builder(endpoint)
                .service(new NamedPlugin("one"))
                .interceptor(authorities)
                .start();
        UnixChannel channel = UnixChannel.dial(endpoint)) {
      assertThat(awaitPluginName(channel)).isEqualTo("one");
      assertThat(authorities.seen).containsExactly("localhost");
      assertThat(server.endpoint()).isEqualTo(endpoint);
      assertThat(channel.endpoint()).isEqualTo(endpoint);
    }
  }

  /** The JDK's limit is lower than the 107 bytes that {@link UnixEndpoint} accepts. */
  @Test
  void servesTheLongestPathOfTheJdk() throws Exception {
    int longest = OS.MAC.isCurrentOs() ? 102 : 106;
    String start = directory + "/";
    String name = "x".repeat(longest - start.getBytes(UTF_8).length);
    endpoint = UnixEndpoint.parse(start + name);
    try (UnixServer server = startPlugin("far");
        UnixChannel channel = UnixChannel.dial(endpoint)) {
      assertThat(awaitPluginName(channel)).isEqualTo("far");
      assertThat(socket()).exists();
    }
    assertThat(socket()).doesNotExist();

    UnixEndpoint longer = UnixEndpoint.parse(endpoint.path() + "x");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> UnixChannel.dial(longer))
        .withMessageContaining((longest + 1) + " bytes")
        .withMessageContaining("only " + longest);
    assertThatIllegalArgumentException().isThrownBy(() -> UnixServer.builder(longer).start());
  }

  /** gRPC's own limit is 4 MiB. */
  @Test
  void receivesLargeResponses() throws Exception {
    String large = "x".repeat(5 * 1024 * 1024);
    try (UnixServer server = startPlugin(large);
        UnixChannel channel = UnixChannel.dial(endpoint)) {
      assertThat(awaitPluginName(channel)).isEqualTo(large);
    }
  }

  @Test
  void findsTheDriverThatCameBackOnThePath() throws Exception {
    try (UnixChannel channel = UnixChannel.dial(endpoint)) {
      assertThat(statusOfCall(channel).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      try (UnixServer first = startPlugin("first")) {
        assertThat(awaitPluginName(channel)).isEqualTo("first");
      }
      assertThat(statusOfCall(channel).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      try (UnixServer second = startPlugin("second")) {
        assertThat(awaitPluginName(channel)).isEqualTo("second");
      }
    }
  }

  @Test
  void theFirstCallWorksOnceTheDriverIsBack() throws Exception {
    try (UnixChannel channel = UnixChannel.dial(endpoint)) {
      assertThat(statusOfCall(channel).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      // The call can fail just before the channel's state shows that. The next call reconnects only
      // from TRANSIENT_FAILURE, so wait until the channel has left CONNECTING.
      var leftConnecting = new CountDownLatch(1);
      channel
          .channel()
          .notifyWhenStateChanged(ConnectivityState.CONNECTING, leftConnecting::countDown);
      leftConnecting.await();
      try (UnixServer server = startPlugin("back")) {
        assertThat(statusOfCall(channel).getCode()).isEqualTo(Status.Code.OK);
      }
    }
  }

  @Test
  void aLongErrorArrivesTruncated() throws Exception {
    var failing =
        new IdentityGrpc.IdentityImplBase() {
          @Override
          public void getPluginInfo(
              GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> response) {
            response.onError(Status.DATA_LOSS.withDescription("x".repeat(30_000)).asException());
          }
        };
    try (UnixServer server = UnixServer.builder(endpoint).service(failing).start();
        UnixChannel channel = UnixChannel.dial(endpoint)) {
      Status status = statusOfCall(channel);

      assertThat(status.getCode()).as("%.600s", status).isEqualTo(Status.Code.DATA_LOSS);
      int maxDescriptionLength = 8192;
      assertThat(status.getDescription()).hasSize(maxDescriptionLength).endsWith("x...");
    }
  }

  /**
   * With gRPC's reconnect backoff, 30 attempts would take over half an hour, and the test would
   * time out.
   */
  @Test
  void everyCallMayConnectAtOnce() throws Exception {
    try (ServerSocketChannel refusing = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        UnixChannel channel = UnixChannel.dial(endpoint)) {
      refusing.bind(UnixDomainSocketAddress.of(endpoint.path()));
      var attempts = new AtomicInteger();
      // It outlasts the calls, because a call whose connection is not accepted would hang.
      var acceptor = CompletableFuture.runAsync(() -> closeEachConnection(refusing, attempts));
      while (attempts.get() < 30 && !acceptor.isDone()) {
        assertThat(statusOfCall(channel).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        // Lets JUnit's @Timeout interrupt this loop. A call that fails at once ignores interrupts.
        Thread.sleep(1);
      }
      refusing.close();
      acceptor.join();
    } finally {
      Files.delete(socket()); // The JDK leaves it.
    }
  }

  private static void closeEachConnection(ServerSocketChannel server, AtomicInteger count) {
    try {
      while (true) {
        server.accept().close();
        count.incrementAndGet();
      }
    } catch (ClosedChannelException e) {
      // The test has ended.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Clients of a Unix socket have no names, so the server cannot tell the two connections apart by
   * their address.
   */
  @Test
  void breaksTheConnectionOfOneCallAndNoOther() throws Exception {
    BlockingQueue<ServerCall<?, ?>> hung = new LinkedBlockingQueue<>();
    try (UnixServer server =
            UnixServer.builder(endpoint)
                .service(new NamedPlugin("one"))
                .interceptor(new HangingInterceptor(hung))
                .start();
        UnixChannel broken = UnixChannel.dial(endpoint);
        UnixChannel other = UnixChannel.dial(endpoint)) {
      Future<?> first = startCall(broken);
      ServerCall<?, ?> firstCall = hung.take();
      Future<?> second = startCall(broken);
      hung.take();
      Future<?> elsewhere = startCall(other);
      hung.take();

      server.disconnect(firstCall);

      assertThatExceptionOfType(ExecutionException.class)
          .isThrownBy(() -> first.get(5, MINUTES))
          .withMessageContaining("UNAVAILABLE");
      assertThatExceptionOfType(ExecutionException.class)
          .isThrownBy(() -> second.get(5, MINUTES))
          .withMessageContaining("UNAVAILABLE");
      // The old call must not break the new connection of its client.
      Future<?> again = startCall(broken);
      hung.take();
      server.disconnect(firstCall);
      assertThat(elsewhere).isNotDone();
      assertThat(again).isNotDone();
    }
  }

  private static Future<?> startCall(UnixChannel channel) {
    return IdentityGrpc.newFutureStub(channel.channel())
        .getPluginInfo(GetPluginInfoRequest.getDefaultInstance());
  }

  private record HangingInterceptor(Queue<ServerCall<?, ?>> calls) implements ServerInterceptor {
    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
        ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
      calls.add(call);
      return new ServerCall.Listener<>() {};
    }
  }

  @Test
  void replacesTheSocketOfAKilledServer() throws Exception {
    ServerSocketChannel killed = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    killed.bind(UnixDomainSocketAddress.of(endpoint.path()));
    killed.close(); // The JDK leaves the file, as a killed process does.
    assertThat(socket()).exists();

    try (UnixServer server = startPlugin("new");
        UnixChannel channel = UnixChannel.dial(endpoint)) {
      assertThat(awaitPluginName(channel)).isEqualTo("new");
    }
  }

  @Test
  void leavesALivingServerAlone() throws Exception {
    try (UnixServer living = startPlugin("living");
        UnixChannel channel = UnixChannel.dial(endpoint)) {
      assertThatExceptionOfType(BindException.class)
          .isThrownBy(() -> UnixServer.builder(endpoint).start())
          .withMessageContaining(endpoint.path());
      assertThat(awaitPluginName(channel)).isEqualTo("living");
    }
  }

  @Test
  void leavesOtherFilesAlone() throws Exception {
    Files.writeString(socket(), "precious");
    assertThatExceptionOfType(FileAlreadyExistsException.class)
        .isThrownBy(() -> UnixServer.builder(endpoint).start())
        .withMessageContaining("not a socket");
    assertThat(socket()).hasContent("precious");
    Files.delete(socket());
  }

  @Test
  void startFailsWithoutItsDirectory() throws Exception {
    UnixEndpoint nowhere = UnixEndpoint.parse(directory + "/missing/csi.sock");
    assertThatExceptionOfType(NoSuchFileException.class)
        .isThrownBy(() -> UnixServer.builder(nowhere).start())
        .withMessage(nowhere.path() + ": its directory does not exist");
    assertOurThreadsEnd();
  }

  @Test
  void aCallThatFindsNoDriverSaysWhy() {
    try (UnixChannel channel = UnixChannel.dial(endpoint)) {
      assertThat(statusOfCall(channel).getDescription())
          .isEqualTo("there is no socket " + socket() + ": no driver listens there");
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aPermissionErrorNamesTheUserAndThePath() throws Exception {
    Object user = Files.getAttribute(directory, "unix:uid");
    assumeFalse(user.equals(0), "root may use every socket");
    try (UnixServer server = startPlugin("one");
        UnixChannel channel = UnixChannel.dial(endpoint)) {
      Files.setPosixFilePermissions(socket(), Set.of());
      assertThat(statusOfCall(channel).getDescription())
          .startsWith("no access to the socket " + socket() + ": user " + user + " may not use it");
      assertThatExceptionOfType(AccessDeniedException.class)
          .isThrownBy(() -> UnixServer.builder(endpoint).start())
          .withMessageContaining("user " + user + " may not use it");
    }
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("r-x------"));
    assertThatExceptionOfType(AccessDeniedException.class)
        .isThrownBy(() -> UnixServer.builder(endpoint).start())
        .withMessageContaining("user " + user + " may not create a socket in " + directory);
  }

  @Test
  void closeEndsEverythingOnce() throws Exception {
    UnixServer server = startPlugin("one");
    UnixChannel channel = UnixChannel.dial(endpoint);
    assertThat(awaitPluginName(channel)).isEqualTo("one");
    assertThat(socket()).exists();
    assertThat(ourThreads()).isNotEmpty().allMatch(Thread::isDaemon);

    channel.close();
    channel.close();
    server.close();
    server.close();

    assertThat(socket()).doesNotExist();
    assertOurThreadsEnd();
    assertThat(channel.channel().isTerminated()).isTrue();
    assertThat(statusOfCall(channel).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  /** Closing the first server again must not delete the socket of the second. */
  @Test
  void secondCloseLeavesTheSuccessorAlone() throws Exception {
    UnixServer first = startPlugin("first");
    first.close();
    try (UnixServer second = startPlugin("second");
        UnixChannel channel = UnixChannel.dial(endpoint)) {
      first.close();
      assertThat(awaitPluginName(channel)).isEqualTo("second");
    }
  }

  @Test
  void closeDoesNotWaitForAHungCall() throws Exception {
    BlockingQueue<StreamObserver<GetPluginInfoResponse>> running = new LinkedBlockingQueue<>();
    UnixServer server = UnixServer.builder(endpoint).service(new WaitingPlugin(running)).start();
    try (UnixChannel channel = UnixChannel.dial(endpoint)) {
      Future<?> response = startCall(channel);
      running.take();
      server.close();
      assertThatExceptionOfType(ExecutionException.class)
          .isThrownBy(response::get)
          .withCauseInstanceOf(StatusRuntimeException.class);
    }
    assertThat(socket()).doesNotExist();
  }

  /** The socket is deleted at once, so that a successor can start. */
  @Test
  void stopLetsARunningCallEnd() throws Exception {
    BlockingQueue<StreamObserver<GetPluginInfoResponse>> running = new LinkedBlockingQueue<>();
    UnixServer server = UnixServer.builder(endpoint).service(new WaitingPlugin(running)).start();
    try (UnixChannel channel = UnixChannel.dial(endpoint);
        UnixChannel newcomer = UnixChannel.dial(endpoint)) {
      Future<?> response = startCall(channel);
      StreamObserver<GetPluginInfoResponse> runningCall = running.take();
      var stop = CompletableFuture.runAsync(() -> server.stop(Duration.ofHours(1)));
      while (Files.exists(socket())) {
        Thread.sleep(1);
      }
      assertThat(statusOfCall(newcomer).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      assertThat(stop).isNotDone();

      runningCall.onNext(GetPluginInfoResponse.getDefaultInstance());
      runningCall.onCompleted();

      assertThat(response.get(5, MINUTES)).isNotNull();
      stop.get(5, MINUTES);
      server.awaitTermination();
    }
    assertOurThreadsEnd();
  }

  @Test
  void stopCancelsACallThatDoesNotEnd() throws Exception {
    BlockingQueue<StreamObserver<GetPluginInfoResponse>> running = new LinkedBlockingQueue<>();
    UnixServer server = UnixServer.builder(endpoint).service(new WaitingPlugin(running)).start();
    try (UnixChannel channel = UnixChannel.dial(endpoint)) {
      Future<?> response = startCall(channel);
      running.take();
      server.stop(Duration.ofMillis(1));
      assertThatExceptionOfType(ExecutionException.class)
          .isThrownBy(() -> response.get(5, MINUTES));
    }
  }

  /** Leaves the response to each call to the test. */
  private static final class WaitingPlugin extends IdentityGrpc.IdentityImplBase {

    private final Queue<StreamObserver<GetPluginInfoResponse>> running;

    private WaitingPlugin(Queue<StreamObserver<GetPluginInfoResponse>> running) {
      this.running = running;
    }

    @Override
    public void getPluginInfo(
        GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> response) {
      running.add(response);
    }
  }

  private Path socket() {
    return Path.of(endpoint.path());
  }

  private UnixServer startPlugin(String name) throws IOException {
    return UnixServer.builder(endpoint).service(new NamedPlugin(name)).start();
  }

  private static List<Thread> ourThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("csi-health-unix"))
        .toList();
  }

  /** A thread that has done its last work may take a moment to go. */
  private static void assertOurThreadsEnd() throws InterruptedException {
    for (Thread thread : ourThreads()) {
      thread.join(MINUTES.toMillis(5));
    }
    assertThat(ourThreads()).isEmpty();
  }

  private static String awaitPluginName(UnixChannel channel) {
    return IdentityGrpc.newBlockingStub(channel.channel())
        .withWaitForReady()
        .withDeadlineAfter(5, MINUTES)
        .getPluginInfo(GetPluginInfoRequest.getDefaultInstance())
        .getName();
  }

  /** The status of a call that does not wait. */
  private static Status statusOfCall(UnixChannel channel) {
    try {
      IdentityGrpc.newBlockingStub(channel.channel())
          .withDeadlineAfter(5, MINUTES)
          .getPluginInfo(GetPluginInfoRequest.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      return e.getStatus();
    }
    return Status.OK;
  }

  private static final class NamedPlugin extends IdentityGrpc.IdentityImplBase {

    private final String name;

    private NamedPlugin(String name) {
      this.name = name;
    }

    @Override
    public void getPluginInfo(
        GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> response) {
      response.onNext(GetPluginInfoResponse.newBuilder().setName(name).build());
      response.onCompleted();
    }
  }

  private static final class AuthorityRecorder implements ServerInterceptor {

    private final Queue<String> seen = new ConcurrentLinkedQueue<>();

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
        ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
      seen.add(String.valueOf(call.getAuthority()));
      return next.startCall(call, headers);
    }
  }
}
