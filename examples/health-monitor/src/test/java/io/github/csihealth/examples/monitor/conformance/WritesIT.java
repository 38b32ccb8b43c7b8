package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.CLAIMS;
import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.NAMESPACE;
import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.degraded;
import static io.github.csihealth.examples.monitor.conformance.SidecarFixture.writesOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The form of a write, what the API server may answer to it, and what follows. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class WritesIT {

  private final SidecarFixture sidecar = SidecarFixture.shared();

  /** A strategic merge patch would merge healthConditions by their status, and keep old ones. */
  @Test
  void aWriteIsAMergePatchWithTheUidAndTheHealthAlone() throws Exception {
    sidecar.bind("patched");
    // Another part of the status, which the writes must leave alone.
    sidecar.api.patchStatus(
        CLAIMS,
        NAMESPACE,
        "patched",
        "{\"status\":{\"conditions\":[{\"type\":\"Resizing\",\"status\":\"True\"}]}}");
    ObjectNode before = withoutHealth("patched");
    sidecar.setHealth("patched", degraded("DiskSlow"));
    sidecar.start();
    sidecar.untilStored("patched", "Degraded/DiskSlow");
    sidecar.makeHealthy("patched");
    sidecar.untilCleared("patched");

    assertThat(withoutHealth("patched")).isEqualTo(before);
    for (ApiRequest write : sidecar.writes("patched")) {
      JsonNode body = SidecarFixture.parse(write.body());
      assertThat(write.subresource()).isEqualTo("status");
      assertThat(write.contentType()).isEqualTo("application/merge-patch+json");
      assertThat(body.at("/metadata/uid")).isEqualTo(before.at("/metadata/uid"));
      assertThat(body.fieldNames()).toIterable().containsOnly("metadata", "status");
      assertThat(body.path("metadata").fieldNames()).toIterable().containsOnly("uid");
      assertThat(body.path("status").fieldNames()).toIterable().containsOnly("healthStatus");
    }
  }

  private ObjectNode withoutHealth(String name) {
    ObjectNode claim = sidecar.object(CLAIMS, name);
    claim.withObject("/metadata").remove(List.of("resourceVersion", "managedFields"));
    claim.withObject("/status").remove("healthStatus");
    return claim;
  }

  /** What another writer stored meanwhile is not overwritten with the old decision. */
  @Test
  void aConflictingWriteIsRecomputed() throws Exception {
    Instant theirs = Instant.now().minus(Duration.ofHours(1)).truncatedTo(ChronoUnit.SECONDS);
    sidecar.failNextWrite(
        "overtaken",
        Fault.status(409, "Conflict"),
        () -> sidecar.writeAsAnotherController("overtaken", theirs, "DiskSlow"));
    sidecar.bind("overtaken", degraded("DiskSlow"));
    sidecar.start();
    sidecar.untilStored("overtaken", "Degraded/DiskSlow");
    sidecar.awaitPolls(15); // Polls are 100 ms apart, and a retry would come after a second.
    assertThat(sidecar.transitionTime("overtaken")).isEqualTo(theirs);
    assertThat(sidecar.writes("overtaken")).hasSize(1);
  }

  @Test
  void refusedContentIsNotSentAgain() throws Exception {
    sidecar.api.failNext(1, writesOf("refused"), Fault.status(422, "Invalid"));
    sidecar.bind("refused", degraded("DiskSlow"));
    sidecar.start();
    sidecar.until("a write is refused", () -> !sidecar.writes("refused").isEmpty());
    sidecar.assertNoWritesForPolls("refused", 12); // A retry would come after ten polls.

    sidecar.setHealth("refused", degraded("PathLost"));
    sidecar.untilStored("refused", "Degraded/PathLost");
  }

  @Test
  void retryAfterIsRespected() throws Exception {
    var rejectedAt = new AtomicLong();
    sidecar.failNextWrite(
        "later",
        Fault.status(429, "TooManyRequests").withRetryAfter(2),
        () -> rejectedAt.set(System.nanoTime()));
    sidecar.bind("later", degraded("DiskSlow"));
    sidecar.start();
    sidecar.untilStored("later", "Degraded/DiskSlow");
    assertThat(Duration.ofNanos(System.nanoTime() - rejectedAt.get()))
        .as("the two seconds of Retry-After, less a tolerance")
        .isGreaterThan(Duration.ofMillis(1900));
    assertThat(sidecar.writes("later")).extracting(ApiRequest::code).startsWith(429, 200);
  }
}
