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
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

// A request that does not come back would wait for ever.
@Timeout(600)
@Isolated("It captures a logger that other tests use.")
class FaultTest extends ServerFixture {
  private static final String STATUS = CLAIMS + "/data/status";
  private static final String LOST = "{\"status\": {\"phase\": \"Lost\"}}";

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
    Rest.Answer first = rest.patch(STATUS, MERGE, LOST);
    Rest.Answer second = rest.patch(STATUS, MERGE, LOST);
    String phase = phase();
    Rest.Answer third = rest.patch(STATUS, MERGE, LOST);

    assertThat(get.code()).isEqualTo(200);
    assertThat(first.code()).isEqualTo(429);
    assertThat(first.headers().firstValue("Retry-After")).hasValue("7");
    assertThat(first.json().at("/details/retryAfterSeconds").asInt()).isEqualTo(7);
    assertThat(first.json().path("message").asText()).isEqualTo("slow down");
    assertThat(second.code()).isEqualTo(429);
    assertThat(phase).isEqualTo("Bound");
    assertThat(third.code()).isEqualTo(200);
  }

  @Test
  void faultMayDependOnTheRequest() {
    server.failNext(
        1, request -> request.body().contains("Lost"), Fault.status(500, "InternalError"));

    assertThat(rest.patch(STATUS, MERGE, "{\"status\": {\"phase\": \"Bound\"}}").code())
        .isEqualTo(200);
    assertThat(rest.patch(STATUS, MERGE, LOST).code()).isEqualTo(500);
  }

  @Test
  void cutConnectionLeavesTheObjectAlone() {
    server.failNext(1, ApiRequest.matching("patch", ApiRequest.ANY, ApiRequest.ANY), Fault.cut());

    assertThatThrownBy(() -> rest.trySend("PATCH", STATUS, MERGE, LOST))
        .isInstanceOf(IOException.class);
    assertThat(phase()).isEqualTo("Bound");
  }

  @Test
  void lostAnswerLeavesTheWriteDone() {
    server.failNext(
        1, ApiRequest.matching("patch", ApiRequest.ANY, ApiRequest.ANY), Fault.answerLost());

    assertThatThrownBy(() -> rest.trySend("PATCH", STATUS, MERGE, LOST))
        .isInstanceOf(IOException.class);
    assertThat(phase()).isEqualTo("Lost");
  }

  @Test
  void hungRequestIsNotAnsweredAndEndsWithTheServer() throws Exception {
    server.failNext(1, request -> request.verb().equals("patch"), Fault.hang());

    CompletableFuture<Void> hung =
        CompletableFuture.runAsync(() -> rest.patch(STATUS, MERGE, LOST));
    eventually("the request arrives", () -> server.requestCount("patch", "*", "*") > 0);
    assertThat(hung).isNotDone();
    assertThat(phase()).isEqualTo("Bound");
    server.close();

    eventually("the request ends", hung::isDone);
    assertThat(hung).isCompletedExceptionally();
  }

  @Test
  void delayedAnswerComesLaterUnlessTheServerCloses() {
    server.failNext(1, request -> true, Fault.delay(Duration.ofMillis(1)));
    assertThat(rest.patch(STATUS, MERGE, LOST).code()).isEqualTo(200);

    server.failNext(1, request -> true, Fault.delay(Duration.ofDays(1)));
    CompletableFuture<Void> late =
        CompletableFuture.runAsync(() -> rest.patch(STATUS, MERGE, LOST.replace("Lost", "Bound")));
    eventually("the patch is stored", () -> phase().equals("Bound"));
    assertThat(late).isNotDone();
    server.close();

    eventually("the request ends", late::isDone);
    assertThat(late).isCompletedExceptionally();
  }

  @Test
  void testMayHoldARequestUpWithoutHoldingUpOthers() throws Exception {
    CountDownLatch hasCome = new CountDownLatch(1);
    CountDownLatch isOver = new CountDownLatch(1);
    server.failNext(
        1,
        request -> {
          if (request.verb().equals("patch")) {
            hasCome.countDown();
            Uninterruptibles.awaitUninterruptibly(isOver);
          }
          return request.verb().equals("patch");
        },
        Fault.status(409, "Conflict"));
    CompletableFuture<Rest.Answer> held =
        CompletableFuture.supplyAsync(() -> rest.patch(STATUS, MERGE, LOST));

    eventually("the request arrives", () -> hasCome.getCount() == 0);
    assertThat(rest.get(CLAIMS).code()).isEqualTo(200);
    assertThat(server.unusedFaults()).hasSize(1);
    isOver.countDown();

    assertThat(held.join().code()).isEqualTo(409);
  }

  @Test
  void clearedFaultsDoNotHappen() {
    server.failNext(5, request -> true, Fault.status(503, "ServiceUnavailable"));
    server.clearFaults();

    assertThat(rest.get(CLAIMS).code()).isEqualTo(200);
  }

  @Test
  void faultsThatNoRequestMetAreNamedWithTheirOrigin() {
    List<LogRecord> log = new ArrayList<>();
    Logger logger = Logger.getLogger(InMemoryApiServer.class.getName());
    Handler handler = new ListHandler(log);
    server.failNext(2, ApiRequest.matching("list", "pods", ""), Fault.cut());
    server.failNext(2, ApiRequest.matching("patch", "*", "status"), Fault.status(409, "Conflict"));

    rest.patch(STATUS, MERGE, LOST);

    assertThat(server.unusedFaults())
        .singleElement(STRING)
        .contains("CUT", "FaultTest.java:", "faultsThatNoRequestMet");
    logger.addHandler(handler);
    server.close();
    server.close();
    logger.removeHandler(handler);
    assertThat(log)
        .singleElement()
        .returns(Level.WARNING, LogRecord::getLevel)
        .satisfies(entry -> assertThat(entry.getParameters()[0]).asString().contains("CUT"));
  }

  private static final class ListHandler extends Handler {
    private final List<LogRecord> log;

    ListHandler(List<LogRecord> log) {
      this.log = log;
    }

    @Override
    public void publish(LogRecord entry) {
      log.add(entry);
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }

  @Test
  void failedRequestsAreCounted() {
    server.failNext(1, request -> true, Fault.status(503, "ServiceUnavailable"));

    rest.patch(STATUS, MERGE, LOST);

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

  private String phase() {
    return Rest.json(server.get("PersistentVolumeClaim", "shop", "data").orElseThrow())
        .at("/status/phase")
        .asText();
  }
}
