package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.Rest.CLAIMS;
import static io.github.csihealth.testkit.apiserver.Rest.MERGE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** Each {@link Fault} that a test can inject into the requests to the server. */
@Timeout(600)
@Isolated("It captures a logger that other tests use.")
class FaultTest {
  private static final String STATUS = CLAIMS + "/data/status";
  private static final String SET_PHASE_BOUND = "{\"status\": {\"phase\": \"Bound\"}}";
  private static final String SET_PHASE_LOST = "{\"status\": {\"phase\": \"Lost\"}}";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  @BeforeEach
  void createObjects() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");
  }

  @Test
  void nextRequestsOfAKindFailAndThoseAfterDoNot() {
    server.failNext(
        2,
        ApiRequest.matching("PATCH", "persistentvolumeclaims", "status"),
        Fault.status(429, "TooManyRequests").withRetryAfter(7).withMessage("slow down"));

    Rest.Answer get = rest.get(CLAIMS + "/data");
    Rest.Answer first = rest.patch(STATUS, MERGE, SET_PHASE_LOST);
    Rest.Answer second = rest.patch(STATUS, MERGE, SET_PHASE_LOST);
    String phaseAfterFailures = storedPhase();
    Rest.Answer third = rest.patch(STATUS, MERGE, SET_PHASE_LOST);

    assertThat(get.code()).isEqualTo(200);
    assertThat(first.code()).isEqualTo(429);
    assertThat(first.headers().firstValue("Retry-After")).hasValue("7");
    assertThat(first.json().at("/details/retryAfterSeconds").asInt()).isEqualTo(7);
    assertThat(first.json().path("message").asText()).isEqualTo("slow down");
    assertThat(second.code()).isEqualTo(429);
    assertThat(phaseAfterFailures).isEqualTo("Bound");
    assertThat(third.code()).isEqualTo(200);
  }

  @Test
  void faultMayDependOnTheRequest() {
    server.failNext(
        1, request -> request.body().contains("Lost"), Fault.status(500, "InternalError"));

    assertThat(rest.patch(STATUS, MERGE, SET_PHASE_BOUND).code()).isEqualTo(200);
    assertThat(rest.patch(STATUS, MERGE, SET_PHASE_LOST).code()).isEqualTo(500);
  }

  @Test
  void cutConnectionLeavesTheObjectAlone() {
    server.failNext(1, ApiRequest.matching("patch", ApiRequest.ANY, ApiRequest.ANY), Fault.cut());

    assertThatThrownBy(() -> rest.trySend("PATCH", STATUS, MERGE, SET_PHASE_LOST))
        .isInstanceOf(IOException.class);
    assertThat(storedPhase()).isEqualTo("Bound");
  }

  @Test
  void lostAnswerLeavesTheWriteDone() {
    server.failNext(
        1, ApiRequest.matching("patch", ApiRequest.ANY, ApiRequest.ANY), Fault.answerLost());

    assertThatThrownBy(() -> rest.trySend("PATCH", STATUS, MERGE, SET_PHASE_LOST))
        .isInstanceOf(IOException.class);
    assertThat(storedPhase()).isEqualTo("Lost");
  }

  @Test
  void hungRequestIsNotAnsweredAndEndsWithTheServer() throws Exception {
    server.failNext(1, request -> request.verb().equals("patch"), Fault.hang());

    CompletableFuture<Void> hung =
        CompletableFuture.runAsync(() -> rest.patch(STATUS, MERGE, SET_PHASE_LOST));
    eventually("the request arrives", () -> server.requestCount("patch", "*", "*") > 0);
    assertThat(hung).isNotDone();
    assertThat(storedPhase()).isEqualTo("Bound");
    server.close();

    eventually("the request ends", hung::isDone);
    assertThat(hung).isCompletedExceptionally();
  }

  @Test
  void delayedAnswerComesLaterUnlessTheServerCloses() {
    server.failNext(1, request -> true, Fault.delay(Duration.ofMillis(1)));
    assertThat(rest.patch(STATUS, MERGE, SET_PHASE_LOST).code()).isEqualTo(200);

    server.failNext(1, request -> true, Fault.delay(Duration.ofDays(1)));
    CompletableFuture<Void> late =
        CompletableFuture.runAsync(() -> rest.patch(STATUS, MERGE, SET_PHASE_BOUND));
    eventually("the patch is stored", () -> storedPhase().equals("Bound"));
    assertThat(late).isNotDone();
    server.close();

    eventually("the request ends", late::isDone);
    assertThat(late).isCompletedExceptionally();
  }

  @Test
  void aPredicateThatBlocksHoldsUpOnlyItsRequest() throws Exception {
    CountDownLatch arrived = new CountDownLatch(1);
    CountDownLatch released = new CountDownLatch(1);
    server.failNext(
        1,
        request -> {
          if (request.verb().equals("patch")) {
            arrived.countDown();
            Uninterruptibles.awaitUninterruptibly(released);
          }
          return request.verb().equals("patch");
        },
        Fault.status(409, "Conflict"));
    CompletableFuture<Rest.Answer> held =
        CompletableFuture.supplyAsync(() -> rest.patch(STATUS, MERGE, SET_PHASE_LOST));

    eventually("the request arrives", () -> arrived.getCount() == 0);
    assertThat(rest.get(CLAIMS).code()).isEqualTo(200);
    assertThat(server.unusedFaults()).hasSize(1);
    released.countDown();

    assertThat(held.join().code()).isEqualTo(409);
  }

  @Test
  void clearedFaultsDoNotHappen() {
    server.failNext(5, request -> true, Fault.status(503, "ServiceUnavailable"));
    server.clearFaults();

    assertThat(rest.get(CLAIMS).code()).isEqualTo(200);
  }

  @Test
  void unusedFaultsAreListedWithTheirOriginAndLoggedOnce() {
    List<LogRecord> log = new ArrayList<>();
    Logger logger = Logger.getLogger(InMemoryApiServer.class.getName());

    server.failNext(2, ApiRequest.matching("list", "pods", ""), Fault.cut());
    server.failNext(2, ApiRequest.matching("patch", "*", "status"), Fault.status(409, "Conflict"));

    rest.patch(STATUS, MERGE, SET_PHASE_LOST);

    assertThat(server.unusedFaults())
        .singleElement(STRING)
        .contains("CUT", "FaultTest.java:", "unusedFaultsAreListed");
    logger.setFilter(log::add);
    server.close();
    server.close(); // This must not log the fault again.
    logger.setFilter(null);
    assertThat(log)
        .singleElement()
        .returns(Level.WARNING, LogRecord::getLevel)
        .satisfies(entry -> assertThat(entry.getParameters()[0]).asString().contains("CUT"));
  }

  @Test
  void failedRequestsAreCounted() {
    server.failNext(1, request -> true, Fault.status(503, "ServiceUnavailable"));

    rest.patch(STATUS, MERGE, SET_PHASE_LOST);

    assertThat(server.requestCount("PATCH", "persistentvolumeclaims", "status")).isEqualTo(1);
    assertThat(server.requests()).singleElement().returns(503, ApiRequest::code);
  }

  @Test
  void impossibleFaultsAreRefused() {
    assertThatThrownBy(() -> Fault.status(200, "")).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> Fault.cut().withRetryAfter(1))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> server.failNext(0, request -> true, Fault.cut()))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private String storedPhase() {
    return Rest.json(server.get("PersistentVolumeClaim", "shop", "data").orElseThrow())
        .at("/status/phase")
        .asText();
  }
}
