package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Sets;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.github.csihealth.examples.monitor.NeedsHelm;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the installed node agent may write, on the current and the oldest API server. */
@NeedsTools({"etcd", "kube-apiserver", "kube-apiserver-oldest", "kubectl"})
@NeedsHelm
@Timeout(600)
class NodePermissionsRealIT {

  private static final String AGENT = "csi-health-node";
  private static final String HEALTH = "csihealth.github.io/volume-health";
  private static final String ANNOTATE = annotate("'[]'");

  private final List<KubernetesClient> clients = new ArrayList<>();
  private RealCluster cluster;
  private Shell shell;

  @AfterEach
  void close() throws IOException {
    clients.forEach(KubernetesClient::close);
    cluster.close();
  }

  @ParameterizedTest(name = "oldest: {0}")
  @ValueSource(booleans = {false, true})
  void theAgentMayWriteOnlyHealthOfItsOwnNode(boolean isOldest, @TempDir Path folder)
      throws Exception {
    cluster = isOldest ? RealCluster.oldest() : new RealCluster();
    shell = new Shell(folder, cluster.server.kubeconfig());
    runExample("docs/node-agent.md", "helm install");
    KubernetesClient agent = agentOn("node-1");
    Pod pod = createRunningPod();
    assertThat(Serialization.asJson(pod.getStatus()).contains("Slow"))
        .as("the server stores the health in pod.yaml")
        .isEqualTo(!isOldest);
    assertThat(tryPatch(agent, pod, ANNOTATE)).contains("cannot patch resource \"pods/status\"");

    upgradeToAnnotatePods(agent);
    assertMayWriteItsAnnotation(agent, pod);
    assertMayWriteItsAnnotation(
        agent,
        createRunningPod(bare ->
            bare.setMetadata(
                new ObjectMetaBuilder().withNamespace("default").withName("bare").build())));
    assertMayChangeNothingElse(agent, pod);
    assertWritesNeedANode(agent, pod);
    assertMayWriteOnlyItsOwnLease(agent);
    assertHasNoOtherPermission(agent);
    assertTheKubeletMayStillWrite(pod);

    uninstallAndApplyThePlainManifests();
  }

  /** Upgrades with and without privileges, and waits until the policy for pods is enforced. */
  private void upgradeToAnnotatePods(KubernetesClient agent) throws Exception {
    for (boolean privileged : List.of(true, false)) {
      shell.run(
          "\"$HELM\" upgrade %s chart -n %s -f src/test/resources/node/values.yaml --set privileged=%s"
              .formatted(AGENT, AGENT, privileged));
    }
    Pod elsewhere = createRunningPod(other -> other.getSpec().setNodeName("node-2"));
    eventually(
        "the policy is enforced", () -> tryPatch(agent, elsewhere, ANNOTATE).contains("same node"));
  }

  private void assertTheKubeletMayStillWrite(Pod pod) throws Exception {
    KubernetesClient kubelet = client(cluster.server.kubeconfigOfNode());
    assertThat(patch(kubelet, pod, "{'status':{'message':'new'}}").getStatus().getMessage())
        .isEqualTo("new");
  }

  private void uninstallAndApplyThePlainManifests() throws Exception {
    runExample("examples/health-monitor/chart/README.md", "helm uninstall");
    assertThat(shell.run("kubectl get clusterroles,validatingadmissionpolicies -o name"))
        .doesNotContain(AGENT);
    // The shell asserts that the API server accepts both.
    shell.run("kubectl apply -f deploy/node/agent.yaml; kubectl apply -k deploy/node/annotations");
  }

  private void assertMayWriteItsAnnotation(KubernetesClient agent, Pod pod) {
    assertThat(patch(agent, pod, ANNOTATE).getMetadata().getAnnotations())
        .containsEntry(HEALTH, "[]");
    String withUid =
        "{'metadata':{'uid':'%s','annotations':{'%s':'new'}}}"
            .formatted(pod.getMetadata().getUid(), HEALTH);
    assertThat(patch(agent, pod, withUid).getMetadata().getAnnotations())
        .containsEntry(HEALTH, "new");
    assertThat(patch(agent, pod, annotate("null")).getMetadata().getAnnotations())
        .isEqualTo(pod.getMetadata().getAnnotations());
  }

  private void assertMayChangeNothingElse(KubernetesClient agent, Pod pod) {
    Pod before = patch(agent, pod, ANNOTATE);
    for (String annotations :
        List.of(
            "{'new':''}",
            "{'team':'bank'}",
            "{'team':null}",
            "null",
            "{'" + HEALTH + "':'new','new':''}")) {
      assertThat(tryPatch(agent, pod, "{'metadata':{'annotations':" + annotations + "}}"))
          .as(annotations)
          .contains("may change no annotation but");
    }
    for (String metadata :
        List.of(
            "'labels':{'new':''}",
            "'labels':{'app':'web'}",
            "'labels':null",
            "'finalizers':['example.com/backup','example.com/new']",
            "'finalizers':null",
            "'generateName':'web-'")) {
      assertThat(tryPatch(agent, pod, "{'metadata':{" + metadata + "}}"))
          .as(metadata)
          .contains("may not change labels");
    }
    var statuses =
        new ArrayList<>(
            List.of(
                "'phase':'Failed'",
                "'message':'new'",
                "'conditions':[{'type':'Ready','status':'False'}]",
                "'startTime':'2026-02-02T00:00:00Z'",
                "'podIP':'192.0.2.9','podIPs':[{'ip':'192.0.2.9'}]"));
    if (Serialization.asJson(pod.getStatus()).contains("volumeHealth")) {
      statuses.add("'volumeHealth':null");
    }
    for (String status : statuses) {
      assertThat(tryPatch(agent, pod, "{'status':{" + status + "}}"))
          .as(status)
          .contains("may not change the status");
    }
    // The API server itself discards these on pods/status.
    for (String change :
        List.of(
            "{'metadata':{'ownerReferences':null}}",
            "{'metadata':{'managedFields':[{}]}}",
            "{'metadata':{'deletionTimestamp':'2026-02-02T00:00:00Z'}}",
            "{'spec':{'nodeName':'node-2'}}")) {
      assertThat(patch(agent, pod, change)).as(change).isEqualTo(before);
    }
  }

  private void assertWritesNeedANode(KubernetesClient agent, Pod pod) throws Exception {
    Pod unscheduled = createRunningPod(other -> other.getSpec().setNodeName(null));
    assertThat(tryPatch(agent, unscheduled, ANNOTATE)).contains("same node");
    for (KubernetesClient withoutNode : List.of(withUnboundToken(), agentOn(/* node= */ ""))) {
      assertThat(tryPatch(withoutNode, pod, annotate("null"))).contains("same node");
      assertThat(tryPatch(withoutNode, unscheduled, ANNOTATE)).contains("same node");
    }
  }

  private void assertMayWriteOnlyItsOwnLease(KubernetesClient agent) throws Exception {
    eventually(
        "the policy is enforced",
        () -> tryCreateLease(agent, "generateName", "lease-").contains("only the Lease"));
    assertThat(tryCreateLease(agent, "name", AGENT + ".node-2")).contains("only the Lease");
    assertThat(tryCreateLease(withUnboundToken(), "name", AGENT + ".node-1"))
        .contains("only the Lease");
    assertThat(tryCreateLease(agent, "name", AGENT + ".node-1")).isEqualTo("accepted");
    assertThat(tryCreateLease(agentOn("node-2"), "name", AGENT + ".node-2")).isEqualTo("accepted");
    var merge = PatchContext.of(PatchType.JSON_MERGE);
    var other = cluster.admin.leases().inNamespace(AGENT).withName(AGENT + ".node-2").get();
    assertThatThrownBy(
            () -> agent.resource(other).patch(merge, "{\"spec\":{\"holderIdentity\":\"x\"}}"))
        .hasMessageContaining("only the Lease");
  }

  private static String tryCreateLease(KubernetesClient client, String field, String name) {
    try {
      client
          .resource(
              "{\"apiVersion\":\"coordination.k8s.io/v1\",\"kind\":\"Lease\",\"metadata\":{\"%s\":\"%s\"}}"
                  .formatted(field, name))
          .inNamespace(AGENT)
          .create();
      return "accepted";
    } catch (KubernetesClientException e) {
      return e.getMessage();
    }
  }

  private void assertHasNoOtherPermission(KubernetesClient agent) throws Exception {
    // An account without roles, such as "other", has the permissions that everyone has.
    assertThat(Sets.difference(permissions(AGENT), permissions("other")))
        .containsExactlyInAnyOrder(
            // resource [non-resource URLs] [resource names] [verbs]
            "pods [] [] [list watch]",
            "pods/status [] [] [patch]",
            "persistentvolumeclaims [] [] [get]",
            "persistentvolumes [] [] [get]",
            "events [] [] [create patch list]");
    for (String pvc : List.of("data", "data/status")) {
      assertThatThrownBy(() ->
              agent.raw("/api/v1/namespaces/default/persistentvolumeclaims/" + pvc, "PATCH", "{}"))
          .hasMessageContaining("cannot patch resource \"persistentvolumeclaims");
    }
  }

  private Set<String> permissions(String account) throws Exception {
    return shell
        .run("kubectl auth can-i --list --as=system:serviceaccount:" + AGENT + ":" + account)
        .lines()
        .map(line -> line.replaceAll(" +", " "))
        .collect(Collectors.toSet());
  }

  private void runExample(String page, String part) throws Exception {
    String commands = Shell.example(Path.of("../..", page), part).replace("helm ", "\"$HELM\" ");
    shell.run("cd ../..\n" + commands);
  }

  /** A client with the token of one of the DaemonSet's pods. */
  private KubernetesClient agentOn(String node) throws Exception {
    PodSpec spec =
        cluster
            .admin
            .apps()
            .daemonSets()
            .inNamespace(AGENT)
            .withName(AGENT)
            .get()
            .getSpec()
            .getTemplate()
            .getSpec();
    spec.setNodeName(node);
    Pod pod =
        new PodBuilder()
            .withNewMetadata()
            .withGenerateName("agent-")
            .endMetadata()
            .withSpec(spec)
            .build();
    String name = cluster.admin.resource(pod).inNamespace(AGENT).create().getMetadata().getName();
    return withToken("--bound-object-kind=Pod --bound-object-name=" + name);
  }

  private KubernetesClient withUnboundToken() throws Exception {
    return withToken("");
  }

  private KubernetesClient withToken(String flags) throws Exception {
    String token = shell.run("kubectl create token %s -n %s %s".formatted(AGENT, AGENT, flags));
    return client(KubeApiServer.kubeconfig(cluster.server.url(), token.strip()));
  }

  private KubernetesClient client(String kubeconfig) {
    var client =
        new KubernetesClientBuilder().withConfig(Config.fromKubeconfig(kubeconfig)).build();
    clients.add(client);
    return client;
  }

  private Pod createRunningPod() throws IOException {
    return createRunningPod(unchanged -> {});
  }

  /** Creates the pod of pod.yaml, which is on node-1, after this edit. */
  private Pod createRunningPod(Consumer<Pod> edit) throws IOException {
    Pod pod =
        Serialization.unmarshal(
            Files.readString(Path.of("src/test/resources/node/pod.yaml")), Pod.class);
    edit.accept(pod);
    return patch(
        cluster.admin,
        cluster.admin.resource(pod).create(),
        Serialization.asJson(Map.of("status", pod.getStatus())));
  }

  private static String annotate(String value) {
    return "{'metadata':{'annotations':{'" + HEALTH + "':" + value + "}}}";
  }

  /** Patches the pod's status. The JSON has single quotes in place of double quotes. */
  private static Pod patch(KubernetesClient client, Pod pod, String json) {
    return client
        .resource(pod)
        .subresource("status")
        .patch(PatchContext.of(PatchType.JSON_MERGE), json.replace('\'', '"'));
  }

  /** Returns "accepted", or the error of the API server. */
  private static String tryPatch(KubernetesClient client, Pod pod, String json) {
    try {
      patch(client, pod, json);
      return "accepted";
    } catch (KubernetesClientException e) {
      return e.getMessage();
    }
  }
}
