package io.github.csihealth.endtoend;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The pods that use the {@link BindDriver}. Each PVC has the name of its disk. */
record Workloads(KubernetesClient client) {

  private static final String NAMESPACE = "default";

  /** Creates the pod of {@code app.yaml}, and its PVCs. */
  void createApp() {
    createBoundClaim("orders", BindDriver.NAME);
    createBoundClaim("private", BindDriver.NAME);
    createBoundClaim("raw", BindDriver.NAME, "Block");
    String uid = client.resource(readPod("agent/app.yaml", "app")).create().getMetadata().getUid();
    createBoundClaim(
        "app-generic",
        BindDriver.NAME,
        "Filesystem",
        new OwnerReferenceBuilder()
            .withApiVersion("v1")
            .withKind("Pod")
            .withName("app")
            .withUid(uid)
            .withController(true)
            .build());
  }

  /** Creates a pod that can complete, and a PVC of the same name. */
  void create(String name) {
    create(name, BindDriver.NAME);
  }

  void create(String name, String driver) {
    createBoundClaim(name, driver);
    Pod pod = readPod("pod.yaml", name);
    pod.getSpec().setRestartPolicy("Never");
    client.resource(pod).create();
  }

  /** Creates a pod whose container has a shell and the PVC of the same name at /data. */
  void createWithShell(String name, Consumer<PodSpec> change) {
    createBoundClaim(name, BindDriver.NAME);
    createWithShell(name, name, change);
  }

  /** Creates a pod whose container has a shell and an existing PVC at /data. */
  void createWithShell(String name, String claim, Consumer<PodSpec> change) {
    Pod pod = readPod("pod.yaml", name);
    pod.getSpec().getVolumes().get(0).getPersistentVolumeClaim().setClaimName(claim);
    Container app = pod.getSpec().getContainers().get(0);
    app.setImage(AgentChart.IMAGE + ":latest");
    app.setCommand(List.of("sh"));
    app.setArgs(List.of());
    app.setStdin(true); // The shell waits for input, which keeps the container running.
    change.accept(pod.getSpec());
    client.resource(pod).create();
  }

  String containerId(String pod) {
    return get(pod).getStatus().getContainerStatuses().get(0).getContainerID();
  }

  private Pod readPod(String file, String name) {
    var values = Map.of("NAME", name, "NODE", KubeApiServer.NODE, "IMAGE", Node.IMAGE);
    return client.getKubernetesSerialization().unmarshal(Resources.text(file, values), Pod.class);
  }

  /** Creates a PVC with a file system. */
  void createBoundClaim(String name, String driver) {
    createBoundClaim(name, driver, "Filesystem");
  }

  private void createBoundClaim(String name, String driver, String mode, OwnerReference... owners) {
    HasMetadata claim =
        client
            .resource(
                """
                {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                 "metadata": {"namespace": "default", "name": "%1$s", "ownerReferences": %3$s},
                 "spec": {"accessModes": ["ReadWriteOnce"], "volumeName": "pv-%1$s", "volumeMode": "%2$s",
                   "resources": {"requests": {"storage": "1Gi"}}}}
                """
                    .formatted(name, mode, client.getKubernetesSerialization().asJson(owners)))
            .create();
    client
        .resource(
            """
            {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "pv-%1$s"},
             "spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"},
               "volumeMode": "%2$s", "csi": {"driver": "%3$s", "volumeHandle": "%1$s"},
               "claimRef": {"namespace": "default", "name": "%1$s", "uid": "%4$s"}}}
            """
                .formatted(name, mode, driver, claim.getMetadata().getUid()))
        .create();
    client
        .resource(claim)
        .subresource("status")
        .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"status\": {\"phase\": \"Bound\"}}");
  }

  Pod get(String name) {
    return client.pods().inNamespace(NAMESPACE).withName(name).get();
  }

  void delete(String name) {
    client.pods().inNamespace(NAMESPACE).withName(name).delete();
  }

  /** Deletes all pods, and waits until they are gone. */
  void deleteAll() {
    List<String> names =
        client.pods().inNamespace(NAMESPACE).list().getItems().stream()
            .map(pod -> pod.getMetadata().getName())
            .toList();
    names.forEach(this::delete);
    names.forEach(this::awaitRemoval);
  }

  void awaitPhase(String name, String phase) {
    await(name, pod -> pod.getStatus().getPhase().equals(phase));
  }

  void awaitRemoval(String name) {
    await(name, Objects::isNull);
  }

  void await(String name, Predicate<Pod> condition) {
    client
        .pods()
        .inNamespace(NAMESPACE)
        .withName(name)
        .waitUntilCondition(condition, 3, TimeUnit.MINUTES);
  }

  /** The messages of all Events with this reason. */
  List<String> events(String reason) {
    return client
        .v1()
        .events()
        .inNamespace(NAMESPACE)
        .withField("reason", reason)
        .list()
        .getItems()
        .stream()
        .map(Event::getMessage)
        .toList();
  }
}
