package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.Rest.MERGE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The server also serves what an operator touches beside health: workloads, nodes and CRDs. */
class AnyResourceTest {
  private static final String JOBS = "/apis/batch/v1/namespaces/shop/jobs";
  private static final String WIDGETS = "/apis/example.com/v1/namespaces/shop/widgets";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  @Test
  void builtInResourcesHaveWatchesFaultsAndRequestCounts() {
    server.create("{'kind': 'Node', 'metadata': {'name': 'n-1'}}".replace('\'', '"'));
    Rest.Watch watch = rest.watch(JOBS + "?watch=true");
    server.failNext(1, ApiRequest.matching("create", "jobs", ""), Fault.status(500, "Oops"));
    String job = "{\"metadata\": {\"name\": \"copy\"}, \"spec\": {\"suspend\": true}}";

    assertThat(rest.post(JOBS, job).code()).isEqualTo(500);
    assertThat(rest.post(JOBS, job).code()).isEqualTo(201);
    assertThat(
            rest.patch("/api/v1/nodes/n-1", MERGE, "{\"spec\": {\"unschedulable\": true}}").code())
        .isEqualTo(200);

    assertThat(watch.nextEvent()).isEqualTo("ADDED copy");
    assertThat(server.requestCount("create", "jobs", "")).isEqualTo(2);
    assertThat(server.get("nodes", "", "n-1").orElseThrow()).contains("\"unschedulable\":true");
    assertThat(server.list("jobs.batch")).hasSize(1);
  }

  @Test
  void customResourcesAreServedAsTheirDefinitionSays() {
    assertThat(rest.get(WIDGETS).code()).isEqualTo(404);
    server.create(WidgetCrd.JSON);

    Rest.Answer created =
        rest.post(
            WIDGETS,
            """
            {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "w"},
             "spec": {"size": 2}, "status": {"size": 2}}
            """);

    assertThat(created.code()).isEqualTo(201);
    assertThat(created.json().has("status")).isFalse();
    assertThat(rest.patch(WIDGETS + "/w/status", MERGE, "{\"status\": {\"size\": 1}}").code())
        .isEqualTo(200);
    assertThat(rest.get(WIDGETS.replace("v1", "v1beta1") + "/w").json().path("apiVersion").asText())
        .isEqualTo("example.com/v1beta1");
    assertThat(server.get("Widget", "shop", "w").orElseThrow()).contains("\"status\":{\"size\":1}");
    assertThat(rest.get("/apis/example.com").json().at("/preferredVersion/version").asText())
        .isEqualTo("v1");
  }

  @Test
  void onlyAChangeOfTheSpecIsANewGeneration() {
    rest.post(JOBS, "{\"metadata\": {\"name\": \"copy\"}, \"spec\": {\"suspend\": true}}");

    rest.patch(JOBS + "/copy", MERGE, "{\"metadata\": {\"labels\": {\"a\": \"b\"}}}");
    rest.patch(JOBS + "/copy/status", MERGE, "{\"status\": {\"active\": 1}}");
    assertThat(rest.get(JOBS + "/copy").json().at("/metadata/generation").asInt()).isEqualTo(1);
    rest.patch(JOBS + "/copy", MERGE, "{\"spec\": {\"suspend\": false}}");
    assertThat(rest.get(JOBS + "/copy").json().at("/metadata/generation").asInt()).isEqualTo(2);
  }

  @Test
  void manyObjectsAreDeletedAtOnce() {
    rest.post(JOBS, "{\"metadata\": {\"name\": \"a\", \"labels\": {\"old\": \"yes\"}}}");
    rest.post(JOBS, "{\"metadata\": {\"name\": \"b\"}}");

    assertThat(rest.delete(JOBS + "?labelSelector=old").code()).isEqualTo(200);

    assertThat(server.get("jobs", "shop", "a")).isEmpty();
    assertThat(server.get("jobs", "shop", "b")).isPresent();
    assertThat(server.requestCount("deletecollection", "jobs", "")).isEqualTo(1);
  }

  @Test
  void workloadsAreScaled() {
    server.create(WidgetCrd.JSON);
    server.create("{'kind': 'Widget', 'metadata': {'name': 'w'}}".replace('\'', '"'));
    server.create(
        """
        {"kind": "StatefulSet", "metadata": {"name": "db"},
         "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "db"}}}}
        """);
    for (String path :
        List.of(
            "/apis/apps/v1/namespaces/default/statefulsets/db",
            "/apis/example.com/v1/namespaces/default/widgets/w")) {
      String scale = path + "/scale";
      Rest.Answer before = rest.get(scale);

      assertThat(rest.patch(scale, MERGE, "{\"spec\": {\"replicas\": 0}}").code()).isEqualTo(200);
      assertThat(rest.get(scale).json().at("/spec/replicas").asInt(/* defaultValue= */ -1))
          .isZero();
      assertThat(rest.put(scale, before.text()).code()).as("an old version").isEqualTo(409);
      assertThat(rest.patch(scale, MERGE, "{\"spec\": {\"replicas\": -1}}").code()).isEqualTo(422);
      assertThat(rest.delete(scale).code()).isEqualTo(405);
    }
    assertThat(server.get("statefulsets", "default", "db").orElseThrow())
        .contains("\"replicas\":0", "\"generation\":2");
    assertThat(server.get("Widget", "default", "w").orElseThrow()).contains("\"size\":0");
    assertThat(server.requestCount("patch", "statefulsets", "scale"))
        .as("one accepted and one rejected")
        .isEqualTo(2);
  }

  @Test
  void podsAreEvicted() {
    server.create("{'kind': 'Pod', 'metadata': {'name': 'db-0'}}".replace('\'', '"'));
    String eviction = "/api/v1/namespaces/default/pods/db-0/eviction";
    String body = "{\"metadata\": {\"name\": \"db-0\"}}";

    server.failNext(
        1, ApiRequest.matching("create", "pods", "eviction"), Fault.status(429, "TooManyRequests"));
    assertThat(rest.post(eviction, body).code()).isEqualTo(429);
    assertThat(rest.post(eviction, "{}").code()).as("without the name").isEqualTo(400);
    assertThat(server.list("pods")).hasSize(1);
    assertThat(rest.post(eviction, body).code()).isEqualTo(201);
    assertThat(server.list("pods")).isEmpty();
    assertThat(rest.post(eviction, body).code()).isEqualTo(404);
  }
}
