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

  /** A kubeconfig with only the permissions of the ClusterRole in this file. */
  public String kubeconfig(String role, Path file) throws IOException {
    String rbac = "/apis/rbac.authorization.k8s.io/v1/";
    String accounts = "/api/v1/namespaces/kube-system/serviceaccounts";
    created(rest.send("POST", rbac + "clusterroles", "application/yaml", Files.readString(file)));
    created(rest.post(accounts, "{\"metadata\": {\"name\": \"%s\"}}".formatted(role)));
    created(
        rest.post(
            rbac + "clusterrolebindings",
            """
        {"metadata": {"name": "%1$s"}, "roleRef": {"kind": "ClusterRole", "name": "%1$s"},
         "subjects": [{"kind": "ServiceAccount", "namespace": "kube-system", "name": "%1$s"}]}
        """
                .formatted(role)));
    JsonNode token = created(rest.post(accounts + "/" + role + "/token", "{}"));
    return KubeApiServer.kubeconfig(server.url(), token.at("/status/token").asText());
  }

  /** Creates an object in this collection, and returns it as stored. */
  public JsonNode create(String path, JsonNode object) {
    return created(rest.post(path, object.toString()));
  }

  /** Returns the object at this path, or a {@code Status} if there is none. */
  public JsonNode get(String path) {
    return rest.get(path).json();
  }

  public void delete(String path) {
    assertThat(rest.delete(path).code()).isEqualTo(200);
  }

  private static JsonNode created(Rest.Answer answer) {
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
   * round.
   */
  public void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      rest.get("/api/v1/persistentvolumeclaims").json().path("items").forEach(this::provision);
      rest.get("/api/v1/pods").json().path("items").forEach(this::run);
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
   * The controller manager binds such a volume, instead of asking a provisioner. It writes the
   * PVC's UID to the PV a moment before the PVC gets its volumeName.
   */
  private boolean hasReservedVolume(JsonNode claim) {
    return rest.get("/api/v1/persistentvolumes").json().findValues("claimRef").stream()
        .anyMatch(
            reference ->
                reference.path("uid").equals(claim.at("/metadata/uid"))
                    || (!reference.has("uid")
                        && reference.path("name").equals(claim.at("/metadata/name"))));
  }

  private void run(JsonNode pod) {
    String namespace = "/api/v1/namespaces/" + pod.at("/metadata/namespace").asText();
    String name = pod.at("/metadata/name").asText();
    String path = namespace + "/pods/" + name;
    if (pod.path("metadata").has("deletionTimestamp")) {
      rest.delete(path + "?gracePeriodSeconds=0");
    } else if (pod.path("spec").has("nodeName")) {
      rest.patch(
          path + "/status",
          Rest.MERGE,
          """
          {"metadata": {"uid": "%s"},
           "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "%s"}]}}
          """
              .formatted(
                  pod.at("/metadata/uid").asText(), notReady.contains(name) ? "False" : "True"));
    } else if (pod.at("/spec/volumes").findValuesAsText("claimName").stream()
        .allMatch(claim -> isUsable(namespace, claim))) {
      rest.post(
          path + "/binding",
          "{\"metadata\": {\"name\": \"%s\"}, \"target\": {\"name\": \"node-1\"}}".formatted(name));
    }
  }

  private boolean isUsable(String namespace, String name) {
    JsonNode claim = rest.get(namespace + "/persistentvolumeclaims/" + name).json();
    return claim.at("/status/phase").asText().equals("Bound")
        && !claim.path("metadata").has("deletionTimestamp");
  }

  public void stop() throws IOException {
    server.close();
  }
}
