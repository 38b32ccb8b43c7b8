package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.examples.monitor.cluster.RealCluster.DEPLOYED;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.ServiceAccountBuilder;
import io.fabric8.kubernetes.api.model.rbac.ClusterRole;
import io.fabric8.kubernetes.api.model.rbac.ClusterRoleBinding;
import io.fabric8.kubernetes.api.model.rbac.PolicyRule;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.api.model.rbac.RoleBinding;
import io.fabric8.kubernetes.api.model.rbac.RoleBindingBuilder;
import io.fabric8.kubernetes.api.model.rbac.RoleBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.examples.monitor.MonitorProcess;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;

/** Which permissions the sidecar needs and uses, and how it exits without them. */
@OnRealCluster
class AccessRealIT {

  private final RealCluster cluster = RealCluster.shared();

  @Test
  void aFaultAndItsRecoveryEmitTwoEventsAndUseEveryGrantedPermission() throws Exception {
    createAccountWithTheDeployedRoles("audited");
    try (var monitor = new ReplicaFixture(cluster)) {
      monitor.bind("data");
      monitor.startAs("audited", "--leader-election", "--leader-election-namespace=" + DEPLOYED);
      // The second time patches the Events, which uses that permission too.
      for (int i = 0; i < 2; i++) {
        monitor.driver.setHealth("data", entry(DEGRADED, "DiskSlow", "5 s"));
        monitor.untilStored("data", "Degraded/DiskSlow: 5 s");
        monitor.driver.healthy("data");
        monitor.untilCleared("data");
      }
      monitor.until(
          "each Event has the count 2",
          () ->
              events(monitor.namespace)
                  .equals(
                      Set.of("Warning VolumeHealthAbnormal 2", "Normal VolumeHealthRecovered 2")));
      monitor.process().stop();
    }
    List<JsonNode> requests = cluster.requestsOf("audited");
    assertThat(requests)
        .extracting(request -> request.at("/responseStatus/code").asInt())
        .doesNotContain(401, 403);
    assertThat(
            requests.stream()
                .map(request -> request.path("verb").asText() + " " + resource(request))
                .filter(permission ->
                    !permission.equals("create selfsubjectaccessreviews")) // Open to all.
                .collect(Collectors.toSet()))
        .isEqualTo(grantedPermissions());
  }

  /** Other test classes use the deployed account, so its audit log has their requests too. */
  private void createAccountWithTheDeployedRoles(String account) {
    var metadata = new ObjectMetaBuilder().withNamespace(DEPLOYED).withName(account).build();
    ClusterRoleBinding clusterBinding = deployed(ClusterRoleBinding.class);
    clusterBinding.setMetadata(metadata);
    clusterBinding.getSubjects().get(0).setName(account);
    RoleBinding binding = deployed(RoleBinding.class);
    binding.setMetadata(metadata);
    binding.getSubjects().get(0).setName(account);
    cluster
        .admin
        .resourceList(
            new ServiceAccountBuilder().withMetadata(metadata).build(), clusterBinding, binding)
        .create();
    Accounts.awaitRoles(cluster, account);
  }

  /** Returns the type, reason and count of each Event. */
  private Set<String> events(String namespace) {
    return cluster.admin.v1().events().inNamespace(namespace).list().getItems().stream()
        .map(event -> event.getType() + " " + event.getReason() + " " + event.getCount())
        .collect(Collectors.toSet());
  }

  private static String resource(JsonNode request) {
    JsonNode object = request.path("objectRef");
    String part = object.path("subresource").asText();
    return object.path("resource").asText() + (part.isEmpty() ? "" : "/" + part);
  }

  private Set<String> grantedPermissions() {
    return cluster.sidecarRbac().stream()
        .flatMap(object -> rulesOf(object).stream())
        .flatMap(AccessRealIT::permissionsOf)
        .collect(Collectors.toSet());
  }

  private static List<PolicyRule> rulesOf(HasMetadata object) {
    if (object instanceof ClusterRole role) {
      return role.getRules();
    }
    return object instanceof Role role ? role.getRules() : List.of();
  }

  private static Stream<String> permissionsOf(PolicyRule rule) {
    return rule.getResources().stream()
        .flatMap(resource -> rule.getVerbs().stream().map(verb -> verb + " " + resource));
  }

  @Test
  void exitsAndNamesTheMissingWritePermission() throws Exception {
    var metadata = new ObjectMetaBuilder().withNamespace(DEPLOYED).withName("reader").build();
    ClusterRole role = deployed(ClusterRole.class);
    role.getRules().removeIf(rule -> rule.getVerbs().equals(List.of("patch")));
    role.setMetadata(metadata);
    ClusterRoleBinding binding = deployed(ClusterRoleBinding.class);
    binding.setMetadata(metadata);
    binding.getRoleRef().setName("reader");
    binding.getSubjects().get(0).setName("reader");
    cluster
        .admin
        .resourceList(new ServiceAccountBuilder().withMetadata(metadata).build(), role, binding)
        .create();
    assertExitsForLackOfPermission(
        cluster.token("reader"), "no permission to patch persistentvolumeclaims");
  }

  @Test
  void upstreamRbacSufficesWithOneMorePermissionAndOneLease() throws Exception {
    Accounts.createUpstream(cluster);
    try (var monitor = new ReplicaFixture(cluster)) {
      monitor.bind("data", entry(DEGRADED, "DiskSlow", "5 s"));
      monitor.startAs(
          "upstream",
          "--leader-election",
          "--leader-election-namespace=" + DEPLOYED,
          "--leader-election-lease-name=mine");
      monitor.untilStored("data", "Degraded/DiskSlow: 5 s");
    }
    assertThat(cluster.requestsOf("upstream"))
        .isNotEmpty()
        .extracting(request -> request.at("/responseStatus/code").asInt())
        .doesNotContain(401, 403);
  }

  /** SECURITY.md says this. */
  @Test
  void theStatusPermissionCanChangeTheMetadataOfAPvcButNotItsSpec() throws Exception {
    createAccountWithTheDeployedRoles("stolen");
    String kubeconfig = KubeApiServer.kubeconfig(cluster.server.url(), cluster.token("stolen"));
    try (var monitor = new ReplicaFixture(cluster);
        var client =
            new KubernetesClientBuilder().withConfig(Config.fromKubeconfig(kubeconfig)).build()) {
      monitor.bind("data");
      PersistentVolumeClaim before = monitor.claim("data").get();
      String patch =
          """
          {"metadata": {"labels": {"a": "b"}, "annotations": {"c": "d"}, "finalizers": null,
             "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "gone", "uid": "1"}]},
           "spec": {"resources": {"requests": {"storage": "2Gi"}}},
           "status": {"capacity": {"storage": "3Gi"}}}
          """;

      PersistentVolumeClaim after =
          client
              .resource(before)
              .subresource("status")
              .patch(PatchContext.of(PatchType.JSON_MERGE), patch);

      assertThat(after.getMetadata().getLabels()).containsEntry("a", "b");
      assertThat(after.getMetadata().getAnnotations()).containsEntry("c", "d");
      assertThat(after.getMetadata().getFinalizers()).isEmpty();
      assertThat(after.getMetadata().getOwnerReferences()).hasSize(1);
      assertThat(after.getStatus().getCapacity()).containsKey("storage");
      assertThat(after.getSpec()).isEqualTo(before.getSpec());
    }
  }

  @Test
  void theWritePermissionMayBeLimitedToOneNamespace() throws Exception {
    try (var monitor = new ReplicaFixture(cluster)) {
      var inTenantNamespace =
          new ObjectMetaBuilder().withNamespace(monitor.namespace).withName("writer").build();
      ClusterRole readRole = deployed(ClusterRole.class);
      var writeRules =
          readRole.getRules().stream().filter(rule -> rule.getVerbs().contains("patch")).toList();
      readRole.getRules().removeAll(writeRules);
      readRole.setMetadata(new ObjectMetaBuilder().withName("lister").build());
      ClusterRoleBinding binding = deployed(ClusterRoleBinding.class);
      binding.setMetadata(readRole.getMetadata());
      binding.getRoleRef().setName("lister");
      binding.getSubjects().get(0).setName("writer");
      var account = new ObjectMetaBuilder().withNamespace(DEPLOYED).withName("writer").build();
      cluster
          .admin
          .resourceList(
              new ServiceAccountBuilder().withMetadata(account).build(),
              readRole,
              binding,
              new RoleBuilder().withMetadata(inTenantNamespace).withRules(writeRules).build(),
              new RoleBindingBuilder()
                  .withMetadata(inTenantNamespace)
                  .withNewRoleRef("rbac.authorization.k8s.io", "Role", "writer")
                  .withSubjects(binding.getSubjects())
                  .build())
          .create();
      monitor.bind("data", entry(DEGRADED, "DiskSlow", "5 s"));
      monitor.startAs("writer");
      monitor.untilStored("data", "Degraded/DiskSlow: 5 s");
    }
  }

  /** Returns a new copy of the first object of this type in the RBAC of the deployment. */
  private <T> T deployed(Class<T> type) {
    return cluster.sidecarRbac().stream()
        .filter(type::isInstance)
        .map(type::cast)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void exitsOnAnUnknownToken() throws Exception {
    assertExitsForLackOfPermission("unknown", "401 Unauthorized");
  }

  private void assertExitsForLackOfPermission(String token, String problem, String... flags)
      throws Exception {
    String kubeconfig = KubeApiServer.kubeconfig(cluster.server.url(), token);
    try (var driver = FakeDriver.start()) {
      var monitor =
          MonitorProcess.start(kubeconfig, driver.endpoint(), Duration.ofSeconds(1), flags);
      assertThat(monitor.exitCode()).as(monitor.output()).isEqualTo(Code.NO_PERMISSION.number);
      assertThat(monitor.output().lines().filter(line -> line.startsWith("error: ")))
          .singleElement(InstanceOfAssertFactories.STRING)
          .contains(problem, cluster.server.url());
    }
  }
}
