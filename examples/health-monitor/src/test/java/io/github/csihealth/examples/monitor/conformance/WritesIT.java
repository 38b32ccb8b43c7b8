package io.github.csihealth.examples.monitor.conformance;

import static io.github.csihealth.examples.monitor.conformance.Scene.CLAIMS;
import static io.github.csihealth.examples.monitor.conformance.Scene.NAMESPACE;
import static io.github.csihealth.examples.monitor.conformance.Scene.degraded;
import static io.github.csihealth.examples.monitor.conformance.Scene.timeIn;
import static io.github.csihealth.examples.monitor.conformance.Scene.writesOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import java.time.Duration;
import java.time.Instant;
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

  private final Scene scene = Scene.shared();

  /** A strategic merge patch would leave old conditions behind, whose status is the merge key. */
  @Test
  void aWriteIsAMergePatchWithTheUidAndTheHealthAlone() throws Exception {
    scene.bind("patched");
    scene.api.patchStatus(
        CLAIMS,
        NAMESPACE,
        "patched",
        "{\"status\":{\"conditions\":[{\"type\":\"Resizing\",\"status\":\"True\"}]}}");
    ObjectNode before = withoutHealth("patched");
    scene.report("patched", degraded("DiskSlow"));
    scene.start();
    scene.untilStored("patched", "Degraded/DiskSlow");
    scene.report("patched");
    scene.untilStored("patched");

    assertThat(withoutHealth("patched")).isEqualTo(before);
    for (ApiRequest write : scene.writes("patched")) {
      JsonNode body = Scene.parse(write.body());
      assertThat(write.subresource()).isEqualTo("status");
      assertThat(write.contentType()).isEqualTo("application/merge-patch+json");
      assertThat(body.at("/metadata/uid")).isEqualTo(before.at("/metadata/uid"));
      assertThat(body.fieldNames()).toIterable().containsOnly("metadata", "status");
      assertThat(body.path("metadata").fieldNames()).toIterable().containsOnly("uid");
      assertThat(body.path("status").fieldNames()).toIterable().containsOnly("healthStatus");
    }
  }

  private ObjectNode withoutHealth(String name) {
    ObjectNode claim = scene.object(CLAIMS, name);
    claim.withObject("/metadata").remove(List.of("resourceVersion", "managedFields"));
    claim.withObject("/status").remove("healthStatus");
    return claim;
  }

  /** What another writer stored meanwhile is not overwritten with the old decision. */
  @Test
  void aConflictingWriteIsRecomputed() throws Exception {
    Instant theirs = timeIn(Duration.ofHours(-1));
    scene.failNextWrite(
        "overtaken",
        Fault.status(409, "Conflict"),
        () -> scene.seed("overtaken", theirs, "DiskSlow", ""));
    scene.bind("overtaken", degraded("DiskSlow"));
    scene.start();
    scene.untilStored("overtaken", "Degraded/DiskSlow");
    scene.awaitPolls(15); // Polls are 100 ms apart, and a retry would come after a second.
    assertThat(scene.time("overtaken")).isEqualTo(theirs);
    assertThat(scene.writes("overtaken")).hasSize(1);
  }

  @Test
  void refusedContentIsNotSentAgain() throws Exception {
    scene.api.failNext(1, writesOf("refused"), Fault.status(422, "Invalid"));
    scene.bind("refused", degraded("DiskSlow"));
    scene.start();
    scene.until("a write is refused", () -> !scene.writes("refused").isEmpty());
    scene.expectNoWrites("refused", 12);
    scene.report("refused", degraded("PathLost"));
    scene.untilStored("refused", "Degraded/PathLost");
  }

  @Test
  void retryAfterIsRespected() throws Exception {
    var rejectedAt = new AtomicLong();
    scene.failNextWrite(
        "later",
        Fault.status(429, "TooManyRequests").withRetryAfter(2),
        () -> rejectedAt.set(System.nanoTime()));
    scene.bind("later", degraded("DiskSlow"));
    scene.start();
    scene.untilStored("later", "Degraded/DiskSlow");
    assertThat(Duration.ofNanos(System.nanoTime() - rejectedAt.get()))
        .isGreaterThan(Duration.ofMillis(1900));
    assertThat(scene.writes("later")).extracting(ApiRequest::code).startsWith(429, 200);
  }
}
