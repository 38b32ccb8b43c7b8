package io.github.csihealth.testkit.apiserver;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * A real kube-apiserver and kube-controller-manager. Only the provisioner, the scheduler and the
 * kubelet are simulated, and only during {@link #await}.
 */
public final class ControlPlane {

  private final KubeApiServer server = new KubeApiServer();
  private final Rest rest;
  private final Set<String> notReady = new HashSet<>();
  private boolean isProvisioning = true;

  public ControlPlane() throws Exception {
    rest = server.startWithControllers();
  }

  /** A kubeconfig with which everything is allowed. */
  public String kubeconfig() {
    return server.kubeconfig();
  }

  /** Creates a service account with the ClusterRole in this file, and returns its kubeconfig. */
  public String kubeconfig(String role, Path file) throws IOException {
    String rbac = "/apis/rbac.authorization.k8s.io/v1/";
    String accounts = "/api/v1/namespaces/kube-system/serviceaccounts";
    assertCreated(
        rest.send("POST", rbac + "clusterroles", "application/yaml", Files.readString(file)));
    assertCreated(rest.post(accounts, "{\"metadata\": {\"name\": \"%s\"}}".formatted(role)));
    assertCreated(
        rest.post(
            rbac + "clusterrolebindings",
            """
            {"metadata": {"name": "%1$s"}, "roleRef": {"kind": "ClusterRole", "name": "%1$s"},
             "subjects": [{"kind": "ServiceAccount", "namespace": "kube-system", "name": "%1$s"}]}
            """
                .formatted(role)));
    JsonNode token = assertCreated(rest.post(accounts + "/" + role + "/token", "{}"));
    return KubeApiServer.kubeconfig(server.url(), token.at("/status/token").asText());
  }

  /** Creates an object in this collection, and returns it as stored. */
  public JsonNode create(String path, JsonNode object) {
    return assertCreated(rest.post(path, object.toString()));
  }

  /** Returns the object at this path, or a {@code Status} if there is none. */
  public JsonNode get(String path) {
    return rest.get(path).json();
  }

  public void delete(String path) {
    assertThat(rest.delete(path).code()).isEqualTo(200);
  }

  private static JsonNode assertCreated(Rest.Answer answer) {
    assertThat(answer.code()).as(answer.text()).isEqualTo(201);
    return answer.json();
  }

  /** Sets whether pods of this name become Ready, as they do by default. */
  public void setReady(String pod, boolean isReady) {
    if (isReady) {
      notReady.remove(pod);
    } else {
      notReady.add(pod);
    }
  }

  /** Sets whether new PVCs get a volume, as they do by default. */
  public void setProvisioning(boolean isProvisioning) {
    this.isProvisioning = isProvisioning;
  }

  /**
   * Runs the cluster until the condition holds. Writes that conflict are repeated in the next
   * round. If the condition never holds, only the interrupt of the test's timeout ends the wait.
   */
  public void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      rest.get("/api/v1/persistentvolumeclaims").json().path("items").forEach(this::provision);
      rest.get("/api/v1/pods").json().path("items").forEach(this::advancePod);
      Thread.sleep(100);
    }
  }

  private void provision(JsonNode claim) {
    if (isProvisioning && !claim.path("spec").has("volumeName") && !hasReservedVolume(claim)) {
      rest.post(
          "/api/v1/persistentvolumes",
          """
          {"metadata": {"name": "pvc-%1$s"},
           "spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
             "persistentVolumeReclaimPolicy": "Delete",
             "csi": {"driver": "disk.example.com", "volumeHandle": "%1$s"},
             "claimRef": {"uid": "%1$s", "namespace": "%2$s", "name": "%3$s"}}}
          """
              .formatted(
                  claim.at("/metadata/uid").asText(),
                  claim.at("/metadata/namespace").asText(),
                  claim.at("/metadata/name").asText()));
    }
  }

  /**
   * Whether a PV names this PVC. The controller manager binds such a PV itself, and writes the
   * PVC's UID to the PV a moment before the PVC gets its volumeName.
   */
  private boolean hasReservedVolume(JsonNode claim) {
    return rest.get("/api/v1/persistentvolumes").json().findValues("claimRef").stream()
        .anyMatch(reference ->
            reference.path("uid").equals(claim.at("/metadata/uid"))
                || (!reference.has("uid")
                    && reference.path("name").equals(claim.at("/metadata/name"))));
  }

  private void advancePod(JsonNode pod) {
    String namespacePath = "/api/v1/namespaces/" + pod.at("/metadata/namespace").asText();
    String path = namespacePath + "/pods/" + pod.at("/metadata/name").asText();
    if (pod.path("metadata").has("deletionTimestamp")) {
      rest.delete(path + "?gracePeriodSeconds=0"); // As a kubelet does once the pod has stopped.
    } else if (pod.path("spec").has("nodeName")) {
      reportRunning(path, pod);
    } else if (areClaimsUsable(namespacePath, pod)) {
      schedule(path, pod);
    }
  }

  private void reportRunning(String path, JsonNode pod) {
    String ready = notReady.contains(pod.at("/metadata/name").asText()) ? "False" : "True";
    rest.patch(
        path + "/status",
        Rest.MERGE,
        """
        {"metadata": {"uid": "%s"},
         "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "%s"}]}}
        """
            .formatted(pod.at("/metadata/uid").asText(), ready));
  }

  private void schedule(String path, JsonNode pod) {
    String binding = "{\"metadata\": {\"name\": \"%s\"}, \"target\": {\"name\": \"node-1\"}}";
    rest.post(path + "/binding", binding.formatted(pod.at("/metadata/name").asText()));
  }

  private boolean areClaimsUsable(String namespacePath, JsonNode pod) {
    return pod.at("/spec/volumes").findValuesAsText("claimName").stream()
        .map(name -> get(namespacePath + "/persistentvolumeclaims/" + name))
        .allMatch(claim ->
            claim.at("/status/phase").asText().equals("Bound")
                && !claim.path("metadata").has("deletionTimestamp"));
  }

  public void stop() throws IOException {
    server.close();
  }
}
