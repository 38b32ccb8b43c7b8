package io.github.csihealth.model;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.TestJson.applyPatch;
import static io.github.csihealth.model.TestJson.json;
import static io.github.csihealth.model.TestJson.tree;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Assume;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class HealthPatchTest {
  private static final Instant TIME = Instant.parse("2026-03-01T10:00:00Z");
  private static final Claim CLAIM =
      new Claim(
          "shop",
          "data",
          "u1",
          "7",
          "pv",
          /* isBound= */ true,
          VolumeHealthStatus.ABSENT,
          List.of());

  private static final VolumeHealthStatus SLOW =
      new VolumeHealthStatus(List.of(new VolumeHealthCondition(DEGRADED, "Slow", "m")), TIME);
  private static final String SLOW_FIELDS =
      "'healthConditions': [{'status': 'Degraded', 'reason': 'Slow', 'message': 'm'}],"
          + " 'lastTransitionTime': '2026-03-01T10:00:00Z'";

  private static final StorageHealthStatus BUSY =
      new StorageHealthStatus(List.of(new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "")));

  @Test
  void aPatchIsAMergePatchOfTheStatusSubresource() {
    HealthPatch patch = HealthPatch.ofClaim(CLAIM, SLOW, V1_37);
    assertThat(patch.contentType()).isEqualTo("application/merge-patch+json");
    assertThat(patch.path())
        .isEqualTo("/api/v1/namespaces/shop/persistentvolumeclaims/data/status");
    assertThat(HealthPatch.ofPod(pod(/* status= */ ""), "data", SLOW, V1_37).path())
        .isEqualTo("/api/v1/namespaces/shop/pods/db/status");
    assertThat(HealthPatch.ofCsiNode(csiNode(/* status= */ ""), "disk", BUSY, V1_37).path())
        .isEqualTo("/apis/storage.k8s.io/v1/csinodes/node-1/status");
  }

  @ParameterizedTest
  @EnumSource
  void aPvcPatchHasThePreconditionsAndTheHealth(KubernetesVersion version) {
    assertThat(body(HealthPatch.ofClaim(CLAIM, SLOW, version)))
        .isEqualTo(claimPatch("{" + SLOW_FIELDS + "}"));
  }

  @ParameterizedTest
  @EnumSource
  void aStatusWithoutConditionsClearsThePvcHealth(KubernetesVersion version) {
    assertThat(body(HealthPatch.ofClaim(CLAIM, VolumeHealthStatus.ABSENT.since(TIME), version)))
        .isEqualTo(claimPatch("null"));
  }

  @Test
  void aPvcWithoutAResourceVersionHasOnlyItsUidAsAPrecondition() {
    Claim claim = Claim.fromTree(tree("{'metadata': {'uid': 'u1'}}"));
    assertThat(body(HealthPatch.ofClaim(claim, SLOW, V1_37)).get("metadata"))
        .isEqualTo(tree("{'uid': 'u1'}"));
  }

  @Test
  void healthyClearsThePvcHealthOnV137AndIsStoredOnV138() {
    var healthy = VolumeHealthStatus.reportedHealthy(TIME);
    assertThat(body(HealthPatch.ofClaim(CLAIM, healthy, V1_37))).isEqualTo(claimPatch("null"));
    assertThat(body(HealthPatch.ofClaim(CLAIM, healthy, V1_38)))
        .isEqualTo(
            claimPatch(
                "{'healthConditions': [{'status': 'Healthy', 'reason': 'VolumeHealthy'}],"
                    + " 'lastTransitionTime': '2026-03-01T10:00:00Z'}"));
  }

  @Test
  void anUnknownConditionIsRejectedForV137Only() {
    var health = SLOW.with(new VolumeHealthCondition(UNKNOWN, "Odd", ""));
    var storage =
        BUSY.with(
            new StorageHealthCondition(
                STORAGE_DEGRADED, "Odd", "", AccessMode.UNKNOWN, null, null));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofClaim(CLAIM, health, V1_37))
        .withMessageContainingAll("v1.37", "Unknown/Odd", "HealthReconciler");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofPod(pod(/* status= */ ""), "data", health, V1_37))
        .withMessageContainingAll("v1.37", "Unknown/Odd");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofCsiNode(csiNode(/* status= */ ""), "disk", storage, V1_37))
        .withMessageContainingAll("v1.37", "StorageDegraded/Odd");
    assertThat(Claim.parse(HealthPatch.ofClaim(CLAIM, health, V1_38).body()).health())
        .isEqualTo(health);
  }

  @Test
  void unknownHealthMayNotDropAStoredFault() {
    var failed = new VolumeHealthCondition(UNKNOWN, "TimedOut", "");
    var frozen = new VolumeHealthCondition(UNKNOWN, "Odd", "", /* statusText= */ "Frozen");
    var other = new VolumeHealthCondition(DEGRADED, "Other", "");
    Claim claim = Claim.parse(json("{'status': {'healthStatus': %s}}").formatted(SLOW.toJson()));
    String pod = pod("'volumeStatuses': [%s]".formatted(SLOW.toJson("data", V1_38)));
    String node = csiNode("'storageHealth': [%s]".formatted(BUSY.toJson("disk")));
    var storage = new StorageHealthStatus(StorageHealthReport.UNKNOWN.conditions());

    for (var conditions : List.of(List.of(failed), List.of(frozen), List.of(failed, other))) {
      var health = new VolumeHealthStatus(conditions, TIME);
      assertThatIllegalArgumentException()
          .isThrownBy(() -> HealthPatch.ofClaim(claim, health, V1_38))
          .withMessageContainingAll("would drop the stored fault Degraded/", "HealthReconciler");
      assertThatIllegalArgumentException()
          .isThrownBy(() -> HealthPatch.ofPod(pod, "data", health, V1_38));
      assertThat(HealthPatch.ofPod(pod, "logs", health, V1_38).body()).contains("logs");
    }
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofCsiNode(node, "disk", storage, V1_38));
    for (var health :
        List.of(SLOW.with(failed), new VolumeHealthStatus(List.of(other, frozen), TIME))) {
      assertThat(Claim.parse(HealthPatch.ofClaim(claim, health, V1_38).body()).health())
          .isEqualTo(health);
    }
  }

  @Test
  void onlyTheFaultsInTheStatusOfAPvcMustStay() {
    String vsphere = "{'volumehealth.storage.kubernetes.io/health': 'inaccessible'}";
    Claim claim = Claim.parse(json("{'metadata': {'annotations': " + vsphere + "}}"));
    var unknown = new VolumeHealthStatus(VolumeHealthReport.UNKNOWN.conditions(), TIME);

    assertThat(claim.health().faults()).hasSize(1);
    assertThat(HealthPatch.ofClaim(claim, unknown, V1_38).body()).contains("HealthUnknown");
  }

  @Test
  void aPodPatchRepeatsTheOtherVolumesInTheShapeOfItsVersion() {
    String other = "{'name': 'logs', 'future': 1}";
    assertThat(body(HealthPatch.ofPod(pod("'volumeHealth': [" + other + "]"), "data", SLOW, V1_37)))
        .isEqualTo(listPatch("'volumeHealth': [%s, {'name': 'data', %s}]", other, SLOW_FIELDS));
    assertThat(
            body(HealthPatch.ofPod(pod("'volumeStatuses': [" + other + "]"), "data", SLOW, V1_38)))
        .isEqualTo(
            listPatch(
                "'volumeStatuses': [%s, {'name': 'data', 'healthStatus': {%s}}]",
                other, SLOW_FIELDS));
  }

  @Test
  void newHealthKeepsThePositionAndTheOtherFieldsOfItsEntry() {
    String before =
        """
        'volumeStatuses': [{'name': 'data', 'hostPhase': 'HostMounted', 'healthStatus': {'future': 1}},
                           {'name': 'logs'}]\
        """;
    String after =
        """
        'volumeStatuses': [{'name': 'data', 'hostPhase': 'HostMounted', 'healthStatus': {%s}},
                           {'name': 'logs'}]\
        """;
    assertThat(body(HealthPatch.ofPod(pod(before), "data", SLOW, V1_38)))
        .isEqualTo(listPatch(after, SLOW_FIELDS));
  }

  @Test
  void aRecoveryPatchClearsOnlyItsOwnHealth() {
    String before =
        """
        'volumeStatuses': [{'name': 'data', 'hostPhase': 'HostMounted', 'healthStatus': {}},
                           {'name': 'logs', 'healthStatus': {'future': 1}}]\
        """;
    String after =
        """
        'volumeStatuses': [{'name': 'data', 'hostPhase': 'HostMounted'},
                           {'name': 'logs', 'healthStatus': {'future': 1}}]\
        """;
    assertThat(body(HealthPatch.ofPod(pod(before), "data", VolumeHealthStatus.ABSENT, V1_38)))
        .isEqualTo(listPatch(after));
  }

  @Test
  void aRecoveryRemovesAnEntryThatHasOnlyItsNameLeft() {
    String pod = pod("'volumeHealth': [{'name': 'data', " + SLOW_FIELDS + "}, {'name': 'logs'}]");
    assertThat(
            body(HealthPatch.ofPod(pod, "data", VolumeHealthStatus.reportedHealthy(TIME), V1_37)))
        .isEqualTo(listPatch("'volumeHealth': [{'name': 'logs'}]"));
  }

  @Test
  void theLastRecoveryRemovesTheList() {
    String node = csiNode("'storageHealth': [" + BUSY.toJson("disk") + "]");
    var healthy = StorageHealthStatus.reportedHealthy(TIME);
    assertThat(body(HealthPatch.ofCsiNode(node, "disk", healthy, V1_37)))
        .isEqualTo(listPatch("'storageHealth': null"));
  }

  @Test
  void aCsiNodePatchRepeatsTheOtherDrivers() {
    String other = "{'name': 'nfs', 'healthConditions': [{'status': 'Frozen', 'future': 1}]}";
    String node = csiNode("'storageHealth': [" + other + "]");
    assertThat(body(HealthPatch.ofCsiNode(node, "disk", BUSY, V1_37)))
        .isEqualTo(listPatch("'storageHealth': [%s, %s]", other, BUSY.toJson("disk")));
  }

  @Test
  void anObjectWithoutAResourceVersionIsRejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofPod("{}", "data", SLOW, V1_38))
        .withMessageContainingAll("resourceVersion", "Pod");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofCsiNode("{}", "disk", BUSY, V1_38))
        .withMessageContainingAll("resourceVersion", "CSINode");
  }

  @Test
  void anObjectOfAnotherKindIsRejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofPod(csiNode(/* status= */ ""), "data", SLOW, V1_38))
        .withMessage("not a Pod, but a CSINode");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofCsiNode(pod(/* status= */ ""), "disk", BUSY, V1_38))
        .withMessage("not a CSINode, but a Pod");
  }

  @Test
  void aRecoveryThatIsSentWithToJsonClearsTheFault() {
    String withHealth = json("{'status': {'healthStatus': %s}}");
    var recovery = new HealthPatch("", withHealth.formatted(VolumeHealthStatus.ABSENT.toJson()));

    Claim patched = Claim.parse(applyPatch(withHealth.formatted(SLOW.toJson()), recovery));

    assertThat(patched.health()).isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @Property
  void aPatchedPvcHasTheNewHealthWhateverItHadBefore(
      @ForAll("volumeStatuses") VolumeHealthStatus before,
      @ForAll("volumeStatuses") VolumeHealthStatus health,
      @ForAll KubernetesVersion version) {
    Assume.that(isAccepted(health, version));
    String claim =
        json("{'metadata': {'uid': 'u1'}, 'status': {'phase': 'Bound', 'healthStatus': %s}}")
            .formatted(before.toJson());

    Claim patched = Claim.parse(applyPatch(claim, HealthPatch.ofClaim(CLAIM, health, version)));

    assertThat(patched.health())
        .isEqualTo(isCleared(health, version) ? VolumeHealthStatus.ABSENT : health);
    assertThat(patched.isBound()).isTrue();
  }

  @Property
  void aPatchedPodHasTheNewHealthAndKeepsThatOfOtherVolumes(
      @ForAll("volumeStatuses") VolumeHealthStatus before,
      @ForAll("volumeStatuses") VolumeHealthStatus health,
      @ForAll KubernetesVersion version) {
    Assume.that(isAccepted(health, version) && !dropsAFaultUnchecked(before, health));
    String list = version == V1_37 ? "volumeHealth" : "volumeStatuses";
    String pod =
        pod(
            "'%s': [%s, %s]"
                .formatted(list, before.toJson("data", version), SLOW.toJson("logs", version)));

    Pod patched = Pod.parse(applyPatch(pod, HealthPatch.ofPod(pod, "data", health, version)));

    assertThat(patched.volumeHealth().get("data"))
        .isEqualTo(isCleared(health, version) ? null : health);
    assertThat(patched.volumeHealth()).containsEntry("logs", SLOW);
  }

  @Property
  void aPatchedCsiNodeHasTheNewHealthAndKeepsThatOfOtherDrivers(
      @ForAll("storageStatuses") StorageHealthStatus before,
      @ForAll("storageStatuses") StorageHealthStatus health,
      @ForAll KubernetesVersion version) {
    Assume.that(isAccepted(health, version) && !dropsAFaultUnchecked(before, health));
    String node =
        csiNode("'storageHealth': [%s, %s]".formatted(before.toJson("disk"), BUSY.toJson("nfs")));

    CsiNode patched =
        CsiNode.parse(applyPatch(node, HealthPatch.ofCsiNode(node, "disk", health, version)));

    assertThat(patched.storageHealth().get("disk"))
        .isEqualTo(isCleared(health, version) ? null : health);
    assertThat(patched.storageHealth()).containsEntry("nfs", BUSY);
  }

  @Provide
  Arbitrary<VolumeHealthStatus> volumeStatuses() {
    return HealthArbitraries.volumeStatuses();
  }

  @Provide
  Arbitrary<StorageHealthStatus> storageStatuses() {
    return HealthArbitraries.storageStatuses();
  }

  /** Kubernetes v1.37 rejects a condition with an unknown status or mode. */
  private static boolean isAccepted(Health<?> health, KubernetesVersion version) {
    return version != V1_37
        || health.conditions().stream().allMatch(condition -> condition.isKnown());
  }

  private static <C extends HealthCondition<C>> boolean dropsAFaultUnchecked(
      Health<C> before, Health<C> health) {
    return ReportedConditions.areIncomplete(health.conditions())
        && before.diff(health).removed().stream().anyMatch(HealthCondition::isKnown);
  }

  /** Whether a patch removes the stored health. Kubernetes v1.37 cannot store "healthy". */
  private static boolean isCleared(Health<?> health, KubernetesVersion version) {
    return health.state() == HealthState.NOT_REPORTED
        || (health.state() == HealthState.REPORTED_HEALTHY && version == V1_37);
  }

  private static String pod(String status) {
    return json(
        "{'kind': 'Pod', 'metadata': {'namespace': 'shop', 'name': 'db', 'resourceVersion': '7'},"
            + " 'status': {%s}}".formatted(status));
  }

  private static String csiNode(String status) {
    return json(
        "{'kind': 'CSINode', 'metadata': {'name': 'node-1', 'resourceVersion': '7'},"
            + " 'status': {%s}}".formatted(status));
  }

  private static JsonNode claimPatch(String health) {
    return tree(
        "{'metadata': {'uid': 'u1', 'resourceVersion': '7'}, 'status': {'healthStatus': %s}}"
            .formatted(health));
  }

  /** The patch of a pod or CSINode that writes this list, with its placeholders filled in. */
  private static JsonNode listPatch(String listFormat, Object... values) {
    String list = listFormat.formatted(values);
    return tree("{'metadata': {'resourceVersion': '7'}, 'status': {%s}}".formatted(list));
  }

  private static JsonNode body(HealthPatch patch) {
    return JsonText.read(patch.body());
  }
}
