package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Suppliers;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.MonitorProcess;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.BoundClaim;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;

/**
 * The packaged monitor between a fake driver and a cluster in memory. It serves many tests, each
 * with claims of its own.
 *
 * <p>A claim and the handle of its volume have the same name.
 */
final class SidecarFixture {

  static final String NAMESPACE = "shop";
  static final String CLAIMS = "persistentvolumeclaims";

  private static final JsonMapper JSON = new JsonMapper();
  private static final Supplier<SidecarFixture> SHARED =
      Suppliers.memoize(SidecarFixture::newShared);

  final FakeDriver driver = FakeDriver.start();
  final InMemoryApiServer api = InMemoryApiServer.start();
  private MonitorProcess monitor;

  /** For tests that change no more than claims of their own. It ends with the JVM. */
  static SidecarFixture shared() {
    return SHARED.get();
  }

  private static SidecarFixture newShared() {
    var sidecar = new SidecarFixture();
    Runtime.getRuntime().addShutdownHook(new Thread(sidecar.driver::close));
    return sidecar;
  }

  public void close() throws InterruptedException {
    if (monitor != null) {
      monitor.stop();
    }
    api.close();
    driver.close();
  }

  /** Ends the monitor without a shutdown, which would wait for its writes. */
  void killMonitor() {
    if (monitor != null) {
      monitor.kill();
    }
  }

  // ---- The driver

  /** Sets what the driver reports for a volume. */
  void setHealth(String volume, VolumeHealthEntry... entries) {
    driver.setHealth(volume, entries);
  }

  void makeHealthy(String volume) {
    setHealth(volume);
  }

  static VolumeHealthEntry degraded(String reason) {
    return FakeDriver.entry(VolumeHealthErrorType.DEGRADED, reason, "");
  }

  /** The driver offers GET_VOLUME_HEALTH alone from now on. */
  void offerOnlyGet() {
    driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
  }

  /** The driver offers both, as in the beginning. */
  void offerListAndGet() {
    driver.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
  }

  // ---- The monitor

  /** Starts the monitor, unless it runs, and waits until it asks for health. */
  synchronized void start(String... flags) throws Exception {
    if (monitor == null) {
      monitor =
          MonitorProcess.start(api.kubeconfig(), driver.endpoint(), Duration.ofMillis(100), flags);
    }
    until("the monitor asks for health", () -> polls() > 0);
  }

  /** The monitor reads the capabilities when it starts, and at the beginning of each poll. */
  private int polls() {
    return driver.calls(CONTROLLER_GET_CAPABILITIES) - 1;
  }

  /** Counts the calls of ControllerGetVolumeHealth for one volume. */
  long getCallsFor(String volume) {
    return driver.requests(GET_VOLUME_HEALTH).stream()
        .filter(request -> request.getVolumeId().equals(volume))
        .count();
  }

  // ---- Waiting

  /** Waits for this many polls from beginning to end, after the one that is under way. */
  void awaitPolls(int count) {
    int wanted = polls() + count + 1;
    until("the monitor goes on asking the driver", () -> polls() >= wanted);
  }

  /**
   * Waits for health within 100 polls, which take at least ten seconds. Unlike the clock, polls
   * slow down with the monitor on a busy machine.
   */
  void untilStoredSoon(String claim, String... conditions) {
    int before = polls();
    untilStored(claim, conditions);
    assertThat(polls() - before).as("polls until claim %s is written", claim).isLessThan(100);
  }

  void until(String what, BooleanSupplier isSo) {
    monitor.until(what, isSo);
  }

  /** Waits until a claim stores these conditions and no others, such as {@code Degraded/Slow}. */
  void untilStored(String claim, String... conditions) {
    List<String> expected = Arrays.stream(conditions).sorted().toList();
    until("claim " + claim + " stores " + expected, () -> conditions(claim).equals(expected));
  }

  void untilCleared(String claim) {
    untilStored(claim);
  }

  // ---- The cluster

  /** Creates a claim with its volume, which has these conditions. */
  BoundClaim bind(String claim, VolumeHealthEntry... conditions) {
    setHealth(claim, conditions);
    return api.boundClaim(NAMESPACE, claim, driver.name(), claim);
  }

  ObjectNode object(String resource, String name) {
    return (ObjectNode) parse(api.get(resource, NAMESPACE, name).orElse("{}"));
  }

  static JsonNode parse(String json) {
    try {
      return JSON.readTree(json);
    } catch (JsonProcessingException e) {
      throw new AssertionError(json, e);
    }
  }

  /** What a claim stores as its health; a missing node if it stores none. */
  JsonNode health(String claim) {
    return object(CLAIMS, claim).at("/status/healthStatus");
  }

  /** The conditions that a claim stores, such as {@code Degraded/Slow}, in alphabetical order. */
  List<String> conditions(String claim) {
    return StreamSupport.stream(health(claim).path("healthConditions").spliterator(), false)
        .map(item -> item.path("status").asText() + "/" + item.path("reason").asText())
        .sorted()
        .toList();
  }

  /** The lastTransitionTime that a claim stores. */
  Instant transitionTime(String claim) {
    return Instant.parse(health(claim).path("lastTransitionTime").asText());
  }

  /** Stores one Degraded condition in a PVC. */
  void writeAsAnotherController(String claim, Instant time, String reason) {
    var patch = JsonNodeFactory.instance.objectNode();
    var health =
        patch.withObject("/status/healthStatus").put("lastTransitionTime", time.toString());
    var condition = health.putArray("healthConditions").addObject();
    condition.put("status", "Degraded").put("reason", reason).put("message", "");
    api.patchStatus(CLAIMS, NAMESPACE, claim, patch.toString());
  }

  /**
   * Fails the next write of a PVC, and runs an action after that write arrives and before the
   * server responds. The fault's predicate is the only code of a test that the server calls then.
   */
  void failNextWrite(String claim, Fault fault, Runnable beforeResponse) {
    api.failNext(
        1,
        request -> {
          if (!writesOf(claim).test(request)) {
            return false;
          }
          beforeResponse.run();
          return true;
        },
        fault);
  }

  /** The writes of a claim that reached the API server, whatever came of them. */
  List<ApiRequest> writes(String claim) {
    return api.requests().stream().filter(writesOf(claim)).toList();
  }

  static Predicate<ApiRequest> writesOf(String claim) {
    return request ->
        request.resource().equals(CLAIMS)
            && request.name().equals(claim)
            && (request.verb().equals("patch") || request.verb().equals("update"));
  }

  void assertStored(String claim, String... conditions) {
    assertThat(conditions(claim)).containsExactlyInAnyOrder(conditions);
  }

  /** Lets some polls go by, in which this claim must not be written. */
  void assertNoWritesForPolls(String claim, int polls) {
    List<ApiRequest> before = writes(claim);
    awaitPolls(polls);
    assertThat(writes(claim)).hasSameSizeAs(before);
  }
}
