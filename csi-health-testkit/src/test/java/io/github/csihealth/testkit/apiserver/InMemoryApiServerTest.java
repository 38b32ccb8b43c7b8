package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.Rest.CLAIMS;
import static io.github.csihealth.testkit.apiserver.Rest.MERGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class InMemoryApiServerTest {
  @AutoClose
  private final InMemoryApiServer server =
      InMemoryApiServer.start(() -> Instant.parse("2026-11-29T10:00:00.5Z"));

  private final Rest rest = new Rest(server);

  @Test
  void labelsAreAddedToThoseThatAPodHas() {
    server.runPod("shop", "db-0", "n-1");
    server.labelPod("shop", "db-0", Map.of("app", "db", "role", "standby"));
    assertThat(server.labelPod("shop", "db-0", Map.of("role", "primary")).labels())
        .isEqualTo(Map.of("app", "db", "role", "primary"));
  }

  @Test
  void anInvalidLabelOrAMissingPodIsRejected() {
    server.runPod("shop", "db-0", "n-1");
    assertThatThrownBy(() -> server.labelPod("shop", "db-0", Map.of("app", "not valid")))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> server.labelPod("shop", "db-1", Map.of("app", "db")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("db-1");
  }

  @Test
  void boundClaimAndVolumeNameEachOther() {
    BoundClaim bound = server.boundClaim("shop", "data", "disk.example.com", "vol-1");

    JsonNode claim = stored("persistentvolumeclaims", "shop", "data");
    JsonNode volume = stored("PersistentVolume", "", bound.volumeName());
    assertThat(claim.at("/metadata/uid").asText()).isEqualTo(bound.claimUid());
    assertThat(claim.at("/spec/volumeName").asText()).isEqualTo(bound.volumeName());
    assertThat(claim.at("/status/phase").asText()).isEqualTo("Bound");
    assertThat(volume.at("/spec/csi").toString())
        .isEqualTo("{\"driver\":\"disk.example.com\",\"volumeHandle\":\"vol-1\"}");
    assertThat(volume.at("/spec/claimRef/uid").asText()).isEqualTo(bound.claimUid());
    assertThat(volume.at("/spec/claimRef/namespace").asText()).isEqualTo("shop");
    assertThat(volume.at("/status/phase").asText()).isEqualTo("Bound");
    for (JsonNode object : List.of(claim, volume)) {
      assertThat(object.at("/spec/volumeMode").asText()).isEqualTo("Filesystem");
      assertThat(object.at("/spec/accessModes").toString()).isEqualTo("[\"ReadWriteOnce\"]");
      assertThat(object.at("/metadata/creationTimestamp").asText())
          .isEqualTo("2026-11-29T10:00:00Z");
    }
  }

  @Test
  void claimMayBeBoundAgainUnderItsName() {
    BoundClaim first = server.boundClaim("shop", "data", "disk.example.com", "vol-1");
    server.delete("PersistentVolumeClaim", "shop", "data");
    BoundClaim second = server.boundClaim("shop", "data", "disk.example.com", "vol-2");

    assertThat(second.claimUid()).isNotEqualTo(first.claimUid());
    assertThat(server.list("PersistentVolume")).hasSize(2);
  }

  @Test
  void createdObjectKeepsItsUidAndStatus() {
    String created =
        server.create(
            """
            {"kind": "PersistentVolumeClaim", "metadata": {"name": "a", "uid": "u-1"},
             "status": {"healthStatus": {"healthConditions": []}}}
            """);

    assertThat(Rest.json(created).at("/metadata/uid").asText()).isEqualTo("u-1");
    assertThat(Rest.json(created).at("/metadata/namespace").asText()).isEqualTo("default");
    assertThat(Rest.json(created).at("/status/healthStatus").toString())
        .as("as Go writes it, without the empty list")
        .isEqualTo("{\"lastTransitionTime\":null}");
    assertThat(server.get("persistentvolumeclaims", "default", "a")).contains(created);
  }

  @Test
  void createRejectsADuplicateOrInvalidObject() {
    String claim = "{\"kind\": \"PersistentVolumeClaim\", \"metadata\": {\"name\": \"a\"}}";
    server.create(claim);

    for (String json :
        List.of(
            claim,
            "no json",
            "[]",
            "{\"kind\": \"Widget\", \"metadata\": {\"name\": \"a\"}}",
            "{\"kind\": \"Pod\"}",
            "{\"kind\": \"Pod\", \"metadata\": {\"name\": 5}}")) {
      assertThatThrownBy(() -> server.create(json), "creating %s", json)
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void aPostGeneratesTheNameAndIgnoresTheUidAndStatus() {
    Rest.Answer answer =
        rest.post(
            CLAIMS,
            """
            {"kind": "PersistentVolumeClaim", "apiVersion": "v1",
             "metadata": {"generateName": "data-", "uid": "mine"},
             "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
             "status": {"phase": "Bound"}}
            """);

    assertThat(answer.code()).isEqualTo(201);
    assertThat(answer.json().at("/metadata/name").asText()).matches("data-[a-z0-9]{5}");
    assertThat(answer.json().at("/metadata/uid").asText()).isNotEqualTo("mine");
    assertThat(answer.json().at("/status").toString()).isEqualTo("{\"phase\":\"Pending\"}");
  }

  @Test
  void secondCreationOfANameIsRefused() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");

    Rest.Answer answer = rest.post(CLAIMS, rest.get(CLAIMS + "/data").text());

    assertThat(answer.code()).isEqualTo(409);
    assertThat(answer.json().path("reason").asText()).isEqualTo("AlreadyExists");
  }

  @Test
  void deleteReturnsWhetherThereWasAnObject() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");

    assertThat(server.delete("PersistentVolumeClaim", "shop", "data")).isTrue();
    assertThat(server.delete("PersistentVolumeClaim", "shop", "data")).isFalse();
    assertThat(server.get("PersistentVolumeClaim", "shop", "data")).isEmpty();
  }

  @Test
  void deletionByAClientHeedsPreconditions() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");

    Rest.Answer refused =
        rest.send(
            "DELETE",
            CLAIMS + "/data",
            "application/json",
            "{\"preconditions\": {\"uid\": \"another\"}}");

    assertThat(refused.code()).isEqualTo(409);
    assertThat(rest.delete(CLAIMS + "/data").code()).isEqualTo(200);
  }

  @Test
  void patchStatusWritesAndValidatesAsARequestDoes() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");

    String patched =
        server.patchStatus(
            "persistentvolumeclaims", "shop", "data", "{\"status\": {\"phase\": \"Lost\"}}");

    assertThat(Rest.json(patched).at("/status/phase").asText()).isEqualTo("Lost");
    assertThatThrownBy(() ->
            server.patchStatus(
                "persistentvolumeclaims",
                "shop",
                "data",
                "{\"status\": {\"healthStatus\": {\"healthConditions\": [{}]}}}"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Required value");
  }

  @Test
  void eventsCanBeCreated() {
    Rest.Answer answer =
        rest.post(
            "/api/v1/namespaces/shop/events",
            """
            {"kind": "Event", "metadata": {"generateName": "data."},
             "involvedObject": {"kind": "PersistentVolumeClaim", "namespace": "shop", "name": "data"},
             "reason": "VolumeHealthAbnormal", "type": "Warning"}
            """);

    assertThat(answer.code()).isEqualTo(201);
    assertThat(server.list("events")).hasSize(1);
  }

  @Test
  void requestsAreCountedAndRemembered() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");
    rest.get(CLAIMS + "/data");
    rest.get(CLAIMS);
    rest.get("/version");
    rest.patch(CLAIMS + "/data/status?fieldManager=m", MERGE, "{\"status\": {}}");

    assertThat(server.requestCount("get", "persistentvolumeclaims", "")).isEqualTo(1);
    assertThat(server.requestCount("LIST", "persistentvolumeclaims", "")).isEqualTo(1);
    assertThat(server.requestCount("patch", "persistentvolumeclaims", "")).isZero();
    assertThat(server.requestCount("PATCH", "persistentvolumeclaims", "status")).isEqualTo(1);
    assertThat(server.requestCount("*", "*", "*")).isEqualTo(4);
    assertThat(server.requests().get(3))
        .returns("PATCH", ApiRequest::method)
        .returns("patch", ApiRequest::verb)
        .returns(CLAIMS + "/data/status", ApiRequest::path)
        .returns("fieldManager=m", ApiRequest::query)
        .returns("persistentvolumeclaims", ApiRequest::resource)
        .returns("status", ApiRequest::subresource)
        .returns("shop", ApiRequest::namespace)
        .returns("data", ApiRequest::name)
        .returns(MERGE, ApiRequest::contentType)
        .returns("{\"status\": {}}", ApiRequest::body)
        .returns(200, ApiRequest::code);
    server.clearRequests();
    assertThat(server.requestCount("*", "*", "*")).isZero();
    assertThat(server.requests()).isEmpty();
  }

  @Test
  void versionReadinessAndDiscoveryAreServed() {
    assertThat(rest.get("/version").json().path("minor").asText()).isEqualTo("37");
    assertThat(rest.get("/readyz").text()).isEqualTo("ok");
    assertThat(rest.get("/api").json().at("/versions/0").asText()).isEqualTo("v1");
    assertThat(rest.get("/api/v1").json().path("resources").findValuesAsText("name"))
        .contains("persistentvolumeclaims", "persistentvolumeclaims/status", "events");
    assertThat(
            rest.get("/apis/storage.k8s.io/v1").json().path("resources").findValuesAsText("kind"))
        .contains("CSINode", "CSIDriver");
    assertThat(rest.get("/apis").json().path("groups").findValuesAsText("name"))
        .contains("storage.k8s.io", "coordination.k8s.io", "apps");
    assertThat(rest.get("/apis/coordination.k8s.io/v1").json().at("/resources/0/kind").asText())
        .isEqualTo("Lease");
  }

  @Test
  void aLeaseIsTakenByOneOfTwoThatSawTheSameVersion() {
    String leases = "/apis/coordination.k8s.io/v1/namespaces/shop/leases";
    Rest.Answer created = rest.post(leases, lease("a"));
    assertThat(created.code()).isEqualTo(201);
    assertThat(created.json().path("spec")).isEqualTo(Rest.json(lease("a")).path("spec"));
    assertThat(rest.post(leases, lease("b")).code()).isEqualTo(409);
    String version = created.resourceVersion();
    assertThat(rest.put(leases + "/leader", lease("b", version)).code()).isEqualTo(200);
    assertThat(rest.put(leases + "/leader", lease("c", version)).code()).isEqualTo(409);
    assertThat(rest.put(leases + "/leader", lease("d")).code())
        .as("without a resource version")
        .isEqualTo(422);
    assertThat(server.get("leases", "shop", "leader").orElseThrow()).contains("\"b\"");
  }

  private static String lease(String holder) {
    return """
    {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "leader"},
     "spec": {"holderIdentity": "%s", "leaseDurationSeconds": 15, "leaseTransitions": 0,
       "renewTime": "2026-01-01T00:00:00.123456Z"}}
    """
        .formatted(holder);
  }

  private static String lease(String holder, String resourceVersion) {
    JsonNode lease = Rest.json(lease(holder));
    lease.withObject("/metadata").put("resourceVersion", resourceVersion);
    return lease.toString();
  }

  @Test
  void otherPathsAreNotFound() {
    assertThat(rest.get("/api/v1/widgets").code()).isEqualTo(404);
    assertThat(rest.get("/apis/apps/v2/deployments").code()).isEqualTo(404);
    assertThat(rest.get("/api/v1/persistentvolumeclaims/data").code()).isEqualTo(404);
    assertThat(rest.get(CLAIMS + "/data/scale").code()).isEqualTo(404);
  }

  @Test
  void aPvcCannotBeCreatedWithoutANamespace() {
    assertThat(rest.post("/api/v1/persistentvolumeclaims", "{}").code()).isEqualTo(405);
  }

  @Test
  void kubeconfigHasTheServersUrl() {
    assertThat(server.url()).startsWith("http://127.0.0.1:");
    assertThat(server.kubeconfig())
        .contains("server: " + server.url())
        .contains("current-context: in-memory");
  }

  @Test
  void concurrentWritersLoseNothing() throws Exception {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");
    int threads = 4;
    int incrementsPerThread = 10;
    ExecutorService writers = Executors.newFixedThreadPool(threads);
    List<Future<?>> done = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      done.add(
          writers.submit(() -> {
            for (int n = 0; n < incrementsPerThread; n++) {
              incrementCounter();
            }
          }));
    }
    for (Future<?> future : done) {
      future.get();
    }
    writers.shutdown();

    assertThat(rest.get(CLAIMS + "/data").json().at("/metadata/annotations/n").asText())
        .isEqualTo("40");
  }

  /** Adds one to the annotation "n" with optimistic locking, and retries after a conflict. */
  private void incrementCounter() {
    int code;
    do {
      JsonNode metadata = rest.get(CLAIMS + "/data").json().path("metadata");
      String patch =
          "{\"metadata\": {\"resourceVersion\": \"%s\", \"annotations\": {\"n\": \"%s\"}}}"
              .formatted(
                  metadata.path("resourceVersion").asText(),
                  metadata.at("/annotations/n").asInt() + 1);
      code = rest.patch(CLAIMS + "/data", MERGE, patch).code();
    } while (code == 409);
    assertThat(code).isEqualTo(200);
  }

  @Test
  void serversAreIndependent() {
    try (InMemoryApiServer other = InMemoryApiServer.start()) {
      server.boundClaim("shop", "data", "disk.example.com", "vol-1");

      assertThat(other.url()).isNotEqualTo(server.url());
      assertThat(other.list("persistentvolumeclaims")).isEmpty();
    }
  }

  private JsonNode stored(String resource, String namespace, String name) {
    return Rest.json(server.get(resource, namespace, name).orElseThrow());
  }
}
