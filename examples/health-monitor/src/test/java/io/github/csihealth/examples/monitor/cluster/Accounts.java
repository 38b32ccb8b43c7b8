package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.examples.monitor.cluster.RealCluster.DEPLOYED;
import static io.github.csihealth.testkit.support.Eventually.eventually;

import io.fabric8.kubernetes.api.model.authorization.v1.SubjectAccessReviewBuilder;

/** Service accounts besides the one of the deployment. */
final class Accounts {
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

  private Accounts() {}

  /** Creates the account "upstream", which has the permissions of upstream's sidecar. */
  static void createUpstream(RealCluster cluster) {
    cluster.admin.resourceList(UPSTREAM_RBAC).create();
    awaitRoles(cluster, "upstream");
  }

  /** Waits until the API server has loaded the account's ClusterRole and its Role for Leases. */
  static void awaitRoles(RealCluster cluster, String account) {
    eventually(
        "the roles of " + account + " apply",
        () ->
            isAllowed(cluster, account, "", "persistentvolumeclaims", "list")
                && isAllowed(cluster, account, "coordination.k8s.io", "leases", "update"));
  }

  private static boolean isAllowed(
      RealCluster cluster, String account, String group, String resource, String verb) {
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
}
