package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.examples.monitor.cluster.RealCluster.DEPLOYED;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.ServiceAccountBuilder;
import io.fabric8.kubernetes.api.model.authorization.v1.SubjectAccessReviewBuilder;
import io.fabric8.kubernetes.api.model.rbac.ClusterRole;
import io.fabric8.kubernetes.api.model.rbac.ClusterRoleBinding;
import io.fabric8.kubernetes.api.model.rbac.PolicyRule;
import io.fabric8.kubernetes.api.model.rbac.Role;
import io.fabric8.kubernetes.api.model.rbac.RoleBinding;
import io.fabric8.kubernetes.api.model.rbac.RoleBindingBuilder;
import io.fabric8.kubernetes.api.model.rbac.RoleBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.examples.monitor.MonitorProcess;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.ByteArrayInputStream;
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
      // With the feature gate, only the removal of an annotation uses the permission for that.
      cluster
          .admin
          .persistentVolumeClaims()
          .inNamespace(monitor.namespace)
          .withName("data")
          .patch(
              PatchContext.of(PatchType.JSON_MERGE),
              "{\"metadata\": {\"annotations\": {\"csihealth.github.io/health\": \"{}\"}}}");
      monitor.until(
          "the annotation is removed",
          () -> !monitor.readClaim("data").annotations().containsKey("csihealth.github.io/health"));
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
    awaitRoles(account);
  }

  /** Waits until the API server has loaded the account's ClusterRole and its Role for Leases. */
  private void awaitRoles(String account) {
    eventually(
        "the roles of " + account + " apply",
        () ->
            isAllowed(account, "", "persistentvolumeclaims", "list")
                && isAllowed(account, "coordination.k8s.io", "leases", "update"));
  }

  private boolean isAllowed(String account, String group, String resource, String verb) {
    var review =
        new SubjectAccessReviewBuilder()
            .withNewSpec()
            .withUser("system:serviceaccount:" + DEPLOYED + ":" + account)
            .withNewResourceAttributes()
            .withNamespace(DEPLOYED)
            .withGroup(group)
            .withResource(resource)
            .withName("mine") // The only Lease that the role in UPSTREAM_RBAC allows.
            .withVerb(verb)
            .endResourceAttributes()
            .endSpec()
            .build();
    return cluster
        .admin
        .authorization()
        .v1()
        .subjectAccessReview()
        .create(review)
        .getStatus()
        .getAllowed();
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

  /** The first role is that of external-health-monitor v0.18.0 with the last line added. */
  private static final String UPSTREAM_RBAC =
      """
      apiVersion: v1
      kind: List
      items:
      - {apiVersion: v1, kind: ServiceAccount, metadata: {name: upstream, namespace: csi-health}}
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: upstream}
        rules:
        - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch]}
        - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch]}
        - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
        - {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
        - {apiGroups: [""], resources: [events], verbs: [get, list, watch, create, patch]}
        - {apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch]}
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: upstream}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: upstream}
        subjects: [{kind: ServiceAccount, name: upstream, namespace: csi-health}]
      - {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: mine, namespace: csi-health}}
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: upstream, namespace: csi-health}
        rules:
        - apiGroups: [coordination.k8s.io]
          resources: [leases]
          resourceNames: [mine]
          verbs: [get, update]
      - apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: upstream, namespace: csi-health}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: upstream}
        subjects: [{kind: ServiceAccount, name: upstream, namespace: csi-health}]
      """;

  @Test
  void upstreamRbacSufficesWithOneMorePermissionAndOneLease() throws Exception {
    cluster.admin.load(new ByteArrayInputStream(UPSTREAM_RBAC.getBytes(UTF_8))).create();
    awaitRoles("upstream");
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

    // The permission to annotate PVCs is required only if the user asks for annotations.
    assertExitsForLackOfPermission(
        cluster.token("upstream"),
        "no permission to patch persistentvolumeclaims",
        "--annotate-claims");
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
