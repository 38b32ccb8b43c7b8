package io.github.csihealth.examples.monitor.node.lease;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.FakeTicker;
import io.github.csihealth.examples.monitor.Gateway;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** How an agent writes its Lease, also while a second agent runs on its node during an update. */
class ReportPublisherTest {

  private static final String LEASE = "csi-health-node.node";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  @AutoClose
  private final ApiConnection connection =
      ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()));

  private final Gateway gateway = new Gateway(connection.api());
  private final FakeTicker ticker = new FakeTicker();

  private ReportPublisher startAndPublish(String pod) throws InterruptedException {
    return startAndPublish(pod, Duration.ofSeconds(30));
  }

  private ReportPublisher startAndPublish(String pod, Duration interval)
      throws InterruptedException {
    var place = new ReportPublisher.Place("storage", pod, pod);
    var publisher = new ReportPublisher(gateway, place, "node", interval, ticker);
    publisher.publish(report("first of " + pod));
    return publisher;
  }

  private static NodeReport report(String checked) {
    return new NodeReport(checked, List.of(), Map.of());
  }

  private String lease() {
    return server.get("leases", "storage", LEASE).orElseThrow();
  }

  @Test
  void anUnchangedReportIsWrittenOnceAMinute() throws Exception {
    ReportPublisher publisher = startAndPublish("agent");
    ticker.advanceSeconds(54); // A renewal is due after 55 seconds.

    publisher.publish(report("first of agent"));
    assertThat(server.requests())
        .map(ApiRequest::verb)
        .as("the first publication")
        .containsExactly("patch", "create");

    ticker.advanceSeconds(1);
    publisher.publish(report("first of agent"));
    publisher.publish(report("first of agent"));
    assertThat(server.requests()).map(ApiRequest::verb).containsExactly("patch", "create", "patch");
  }

  @ParameterizedTest
  @CsvSource({
    // interval in seconds, duration of the Lease
    "30,                    180",
    "59,                    180",
    "61,                    183"
  })
  void theLeaseLastsThreeMinutesOrThreeIntervals(int intervalSeconds, int leaseSeconds)
      throws Exception {
    startAndPublish("agent", Duration.ofSeconds(intervalSeconds));
    assertThat(new JsonMapper().readTree(lease()).at("/spec/leaseDurationSeconds").asInt())
        .isEqualTo(leaseSeconds);
  }

  @Test
  void aForbiddenWriteIsRetriedAfterTwoMinutes() throws Exception {
    server.failNext(1, request -> true, Fault.status(403, "Forbidden"));
    ReportPublisher publisher = startAndPublish("agent");
    ticker.advanceSeconds(119);
    publisher.publish(report("changed"));
    assertThat(server.requests()).hasSize(1);

    ticker.advanceSeconds(1);
    publisher.publish(report("changed"));
    assertThat(lease()).contains("changed");
  }

  @Test
  void anOutageFromTheStartCostsOneRequestInEachRoundAndEndsByItself() throws Exception {
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(500, "InternalError"));
    ReportPublisher publisher = startAndPublish("agent");
    for (int round = 1; round < 20; round++) {
      publisher.publish(report("unchanged"));
    }
    assertThat(server.requests()).hasSize(20);
    server.clearFaults();
    publisher.publish(report("unchanged"));
    assertThat(lease()).contains("unchanged");
  }

  @Test
  void theOldAgentNeitherOverwritesNorReleasesTheLeaseOfItsSuccessor() throws Exception {
    ReportPublisher old = startAndPublish("old");
    startAndPublish("new");
    String ofSuccessor = lease();
    old.publish(report("second of old"));
    old.release();
    assertThat(lease()).isEqualTo(ofSuccessor).contains("first of new");
  }

  @Test
  void theOldAgentLeavesALeaseAloneThatItCannotReadAfterAConflict() throws Exception {
    ReportPublisher old = startAndPublish("old");
    startAndPublish("new");
    String ofSuccessor = lease();
    // The agent has no permission to get Leases, so it reads it with an empty patch.
    Predicate<ApiRequest> isRead = request -> request.body().equals("{}");
    server.failNext(1, isRead, Fault.status(500, "InternalError"));
    old.publish(report("second of old"));
    old.release();
    assertThat(server.unusedFaults()).isEmpty();
    assertThat(lease()).isEqualTo(ofSuccessor);
  }

  @Test
  void theOldAgentGoesOnOnceItsSuccessorHasStoppedOrExpired() throws Exception {
    ReportPublisher old = startAndPublish("old");
    startAndPublish("new").release();
    old.publish(report("second of old"));
    assertThat(lease()).contains("second of old");

    startAndPublish("newer");
    server.patch(
        "leases",
        "storage",
        LEASE,
        "{\"spec\": {\"renewTime\": \"%s\"}}".formatted("2020-01-01T00:00:00.000000Z"));
    old.publish(report("third of old"));
    assertThat(lease()).contains("third of old");
  }

  /**
   * Another writer may change the Lease, and it may be deleted with the pod of an earlier agent.
   */
  @Test
  void aChangedOrDeletedLeaseDoesNotStopTheSuccessor() throws Exception {
    ReportPublisher successor = startAndPublish("new");
    // Any change will do that gives the Lease a new resourceVersion.
    server.patch("leases", "storage", LEASE, "{\"spec\": {\"leaseDurationSeconds\": 181}}");
    successor.publish(report("second of new"));
    assertThat(lease()).contains("second of new");

    server.delete("leases", "storage", LEASE);
    successor.publish(report("third of new"));
    assertThat(lease()).contains("third of new");
  }

  @Test
  void aLeaseWhoseOwnerCannotBeChangedIsTakenOverInTheSameRound() throws Exception {
    startAndPublish("old");
    server.failNext(
        Integer.MAX_VALUE,
        request -> request.body().contains("ownerReferences"),
        Fault.status(403, "Forbidden").withMessage("cannot set an ownerRef"));

    startAndPublish("new");

    assertThat(lease()).contains("first of new");
  }

  @ParameterizedTest
  @MethodSource(Gateway.RESPONSES)
  void aReportThatAGatewayRespondedToIsSentAgainInTheNextRound(ApiAnswer response)
      throws Exception {
    ReportPublisher publisher = startAndPublish("agent");
    // After a 404, the publisher tries to create the Lease, so the gateway may get a POST too.
    for (String methodPattern : List.of("PATCH", "PATCH|POST")) {
      gateway.intercept(request -> request.matches("(" + methodPattern + ") .*"), response);
      publisher.publish(report("after " + methodPattern));
      gateway.recover();
      publisher.publish(report("after " + methodPattern));
      assertThat(lease()).contains("after " + methodPattern);
    }
  }

  @ParameterizedTest
  @MethodSource(Gateway.RESPONSES)
  void aGatewaysResponseDoesNotMakeTheOldAgentOverwriteItsSuccessor(ApiAnswer response)
      throws Exception {
    ReportPublisher old = startAndPublish("old");
    startAndPublish("new");
    String ofSuccessor = lease();
    gateway.intercept(request -> true, response);
    old.publish(report("second of old"));
    gateway.recover();
    old.publish(report("third of old"));

    var requests = new AtomicInteger();
    // The first request meets the conflict, and the second reads the Lease.
    Predicate<String> isSecond = request -> requests.incrementAndGet() == 2;
    gateway.intercept(isSecond, response);
    old.publish(report("fourth of old"));
    assertThat(requests).hasValueGreaterThanOrEqualTo(2);
    assertThat(lease()).isEqualTo(ofSuccessor);
  }

  @Test
  void theLeaseIsCreatedAfterA404WithoutABody() throws Exception {
    gateway.intercept(request -> request.startsWith("PATCH"), new ApiAnswer(404, Map.of(), ""));
    startAndPublish("agent");
    assertThat(lease()).contains("first of agent");
  }
}
