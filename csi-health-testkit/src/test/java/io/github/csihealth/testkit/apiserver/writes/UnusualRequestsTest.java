package io.github.csihealth.testkit.apiserver.writes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Rarely used parts of the API, over HTTP and through the methods of the server. */
class UnusualRequestsTest {
  private static final String BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  private JsonNode createBudget(String metadata) {
    String budget = "{'kind': 'PodDisruptionBudget', 'metadata': {'name': 'db', %s}}";
    return Rest.json(server.create(budget.formatted(metadata).replace('\'', '"')));
  }

  private JsonNode patchBudget(String metadata) {
    String patch = "{'metadata': {%s}}".formatted(metadata).replace('\'', '"');
    return Rest.json(server.patch("poddisruptionbudgets", "default", "db", patch));
  }

  @Test
  void theResponsesAreThoseOfARealServer() {
    UnusualRequests.assertResponses(rest);
  }

  @Test
  void theMethodCreateKeepsAGivenGeneration() {
    JsonNode created = createBudget("'generation': 3");

    assertThat(created.at("/metadata/generation").asInt()).isEqualTo(3);
    assertThat(patchBudget("")).as("a patch without a change").isEqualTo(created);
  }

  @Test
  void anObjectLeavesAWatchWithItsLastMatchingState() {
    createBudget("'labels': {'tier': 'gold'}");
    Rest.Watch watch =
        rest.watch(
            BUDGETS + "?watch=true&labelSelector=tier%3Dgold&timeoutSeconds=" + Long.MAX_VALUE);
    assertThat(watch.next().path("type").asText()).isEqualTo("ADDED");

    JsonNode relabeled = patchBudget("'labels': {'tier': 'silver'}");

    JsonNode event = watch.next();
    assertThat(event.path("type").asText()).isEqualTo("DELETED");
    assertThat(event.at("/object/metadata/labels/tier").asText()).isEqualTo("gold");
    assertThat(event.at("/object/metadata/resourceVersion"))
        .isEqualTo(relabeled.at("/metadata/resourceVersion"));
  }
}
