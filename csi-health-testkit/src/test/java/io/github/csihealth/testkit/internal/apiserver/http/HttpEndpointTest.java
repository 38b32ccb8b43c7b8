package io.github.csihealth.testkit.internal.apiserver.http;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.ResourceTypes;
import io.github.csihealth.testkit.internal.apiserver.store.Writes;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MonitorInfo;
import java.lang.management.ThreadInfo;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A request is logged before another thread can see its effect, because tests wait for an object
 * and then count the writes. So the store's lock must not be released between the two.
 *
 * <p>A competing thread would only sometimes win a lock that is released for a moment. These tests
 * instead check that the write and the log run within the same call that took the lock.
 */
class HttpEndpointTest {
  private final ObjectStore store = new ObjectStore();
  private final FaultPlan faults = new FaultPlan();
  private HttpEndpoint endpoint;
  private volatile List<StackTraceElement> lockOfWrite = List.of();
  private volatile List<StackTraceElement> lockOfLog = List.of();

  @BeforeEach
  void start() throws IOException {
    var types = new ResourceTypes(store);
    var writes = new Writes(store, types, InstantSource.system(), V1_37);
    var router =
        new RequestRouter(store, types, writes, System.getLogger(HttpEndpointTest.class.getName()));
    store.addListener(change -> lockOfWrite = callThatLockedTheStore());
    endpoint =
        new HttpEndpoint(
            store,
            router,
            faults,
            (request, code, rejection) -> lockOfLog = callThatLockedTheStore());
  }

  @AfterEach
  void close() {
    endpoint.close();
  }

  @Test
  void aRequestIsLoggedBeforeItsEffectCanBeSeen() throws IOException {
    assertThat(createNamespace().code()).isEqualTo(201);

    assertThat(lockOfLog).isNotEmpty().isEqualTo(lockOfWrite);
  }

  @Test
  void aDelayedRequestIsLoggedBeforeItsEffectCanBeSeen() throws IOException {
    injectIntoNextRequest(FaultSpec.delayed(Duration.ofMillis(1)));

    assertThat(createNamespace().code()).isEqualTo(201);

    assertThat(lockOfLog).isNotEmpty().isEqualTo(lockOfWrite);
  }

  @Test
  void aRequestWhoseResponseIsLostIsLoggedBeforeItsEffectCanBeSeen() {
    injectIntoNextRequest(FaultSpec.of(FaultSpec.Kind.ANSWER_LOST));

    assertThatIOException().isThrownBy(this::createNamespace);

    assertThat(lockOfLog).isNotEmpty().isEqualTo(lockOfWrite);
  }

  @Test
  void itListensOnlyOnLoopback() {
    assertThat(endpoint)
        .extracting("server", InstanceOfAssertFactories.type(HttpServer.class))
        .returns("127.0.0.1", server -> server.getAddress().getAddress().getHostAddress());
  }

  private void injectIntoNextRequest(FaultSpec fault) {
    int times = 1;
    faults.add(times, request -> true, fault, "this test");
  }

  private Rest.Answer createNamespace() throws IOException {
    var rest = new Rest(HttpClient.newHttpClient(), "http://127.0.0.1:" + endpoint.port(), "");
    return rest.trySend(
        "POST", "/api/v1/namespaces", "application/json", "{\"metadata\": {\"name\": \"shop\"}}");
  }

  /**
   * Returns the stack of the outermost call in which this thread has taken the store's lock. It is
   * empty if the thread does not hold the lock.
   */
  private List<StackTraceElement> callThatLockedTheStore() {
    long[] thisThread = {Thread.currentThread().threadId()};
    ThreadInfo thread =
        ManagementFactory.getThreadMXBean()
            .getThreadInfo(
                thisThread, /* lockedMonitors= */ true, /* lockedSynchronizers= */ false)[0];
    List<StackTraceElement> stack = List.of(thread.getStackTrace());
    int depth =
        Stream.of(thread.getLockedMonitors())
            .filter(monitor -> monitor.getIdentityHashCode() == System.identityHashCode(store))
            .mapToInt(MonitorInfo::getLockedStackDepth)
            .max()
            .orElse(stack.size());
    return stack.subList(depth, stack.size());
  }
}
