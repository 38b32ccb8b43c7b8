package io.github.csihealth.model;

import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.TestJson.embedded;
import static io.github.csihealth.model.TestJson.json;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.tuple;

import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PodStorageHealthTest {
  private static final Instant TIME = Instant.parse("2026-03-01T10:00:00Z");
  private static final String PVC = "'persistentVolumeClaim': {'claimName': 'db-data'}";
  private static final VolumeHealthStatus NONE = VolumeHealthStatus.ABSENT;
  private static final VolumeHealthStatus SLOW =
      NONE.with(new VolumeHealthCondition(DEGRADED, "Slow", "")).since(TIME);
  private static final CsiNode NO_CSI_NODE = null;

  /** The PV of the PVC, of the driver "d". */
  private static final List<PersistentVolume> VOLUMES =
      List.of(
          new PersistentVolume(
              "pv",
              "d",
              "h",
              "c1",
              /* isBound= */ true,
              Set.of(AccessMode.READ_WRITE_ONCE),
              VolumeMode.FILESYSTEM));

  /** The pod shop/db, with the UID "p1", on the node "n". Its volume "data" has this source. */
  private static Pod pod(String source, VolumeHealthStatus health) {
    return Pod.parse(
        """
        {"metadata": {"namespace": "shop", "name": "db", "uid": "p1"},
         "spec": {"nodeName": "n", "volumes": [{"name": "data", %s}, {"name": "tmp", "emptyDir": {}}]},
         "status": {"volumeStatuses": [%s]}}
        """
            .formatted(json(source), health.toJson("data", V1_38)));
  }

  private static List<Claim> pvc(VolumeHealthStatus health) {
    return pvc("shop", /* ownerUid= */ "", health);
  }

  /** The PVC that {@link #PVC} names, as a list of one. */
  private static List<Claim> pvc(String namespace, String ownerUid, VolumeHealthStatus health) {
    return Claim.parseList(
        """
        {"metadata": {"namespace": "%s", "name": "db-data", "uid": "c1",
           "ownerReferences": [{"kind": "Pod", "uid": "%s", "controller": true}]},
         "spec": {"volumeName": "pv"}, "status": {"phase": "Bound", "healthStatus": %s}}
        """
            .formatted(namespace, ownerUid, health.toJson()));
  }

  private static List<Claim> pvcCreatedAt(
      Instant time, String metadata, VolumeHealthStatus health) {
    return Claim.parseList(
        """
        {"metadata": {"namespace": "shop", "name": "db-data", "creationTimestamp": "%s", %s},
         "status": {"phase": "Bound", "healthStatus": %s}}
        """
            .formatted(time, json(metadata), health.toJson()));
  }

  /** The node "n", which cannot reach the backend of the driver "d" for any volume. */
  private static CsiNode unreachableNode() {
    return unreachableNode(/* scope= */ "");
  }

  /** The same for only some volumes, with a scope such as {@code 'volumeMode': 'Block'}. */
  private static CsiNode unreachableNode(String scope) {
    return unreachableNodeWithDriverIn("drivers", scope);
  }

  private static CsiNode unreachableNodeWithDriverIn(String fieldOfSpec, String scope) {
    return CsiNode.parse(
        """
        {"metadata": {"name": "n"}, "spec": {"%s": [{"name": "d"}]},
         "status": {"storageHealth": [{"name": "d", "healthConditions": [
           {"status": "StorageUnreachable", "reason": "NoRoute"%s}]}]}}
        """
            .formatted(fieldOfSpec, scope.isEmpty() ? "" : ", " + json(scope)));
  }

  /** The annotation in which csi-addons stores the report of one node. */
  private static String csiAddons(String nodeUid, String report) {
    return "'csiaddons.openshift.io/volumehealth.%s': %s".formatted(nodeUid, embedded(report));
  }

  @Test
  void theThreeSourcesStayApartWithTheWorstFirst() {
    var storage =
        PodStorageHealth.of(
            pod(PVC, SLOW), pvc(SLOW.since(TIME.plusSeconds(1))), VOLUMES, unreachableNode());
    assertThat(storage.findings())
        .map(Object::toString)
        .containsExactly(
            "volume data: StorageUnreachable/NoRoute (NODE_STORAGE)",
            "volume data: Degraded/Slow (NODE, since 2026-03-01T10:00:00Z)",
            "volume data: Degraded/Slow (CONTROLLER, since 2026-03-01T10:00:01Z)");
    assertThat(storage.has(INACCESSIBLE)).isTrue();
    assertThat(storage.findings().get(1).since()).isEqualTo(TIME);
  }

  /** The volume is ReadWriteOnce and Filesystem. */
  @ParameterizedTest
  @CsvSource({
    // mode field of the condition, mode, state
    "accessMode, ReadWriteOnce, UNHEALTHY",
    "accessMode, ReadWriteMany, NOT_REPORTED",
    "accessMode, Future, UNKNOWN",
    "volumeMode, Block, NOT_REPORTED",
    "volumeMode, Future, UNKNOWN"
  })
  void aBackendAffectsOnlyVolumesOfItsModes(String modeField, String mode, HealthState state) {
    assertStateForEachVolumeSource(unreachableNode("'%s': '%s'".formatted(modeField, mode)), state);
  }

  @ParameterizedTest
  @CsvSource({
    // the field of the CSINode's spec that has the driver, state
    "driverRegistrations, UNHEALTHY",
    "notAListOfDrivers, NOT_REPORTED"
  })
  void aBackendCountsOnlyIfItsDriverIsRegistered(String fieldOfSpec, HealthState state) {
    CsiNode node = unreachableNodeWithDriverIn(fieldOfSpec, "'volumeMode': 'Filesystem'");
    assertStateForEachVolumeSource(node, state);
  }

  private static void assertStateForEachVolumeSource(CsiNode node, HealthState state) {
    List<Claim> ownedByThePod = pvc("shop", /* ownerUid= */ "p1", NONE);
    for (String source : List.of(PVC, "'ephemeral': {}", "'csi': {'driver': 'd'}")) {
      assertThat(PodStorageHealth.of(pod(source, NONE), ownedByThePod, VOLUMES, node).state())
          .isEqualTo(state);
    }
  }

  @Test
  void whatIsMissingOrForeignIsUnknown() {
    var pvcOfAnotherNamespace =
        PodStorageHealth.of(
            pod(PVC, NONE), pvc("bank", /* ownerUid= */ "", SLOW), VOLUMES, NO_CSI_NODE);
    var pvcOfAnotherPod =
        PodStorageHealth.of(
            pod("'ephemeral': {}", NONE),
            pvc("shop", /* ownerUid= */ "p0", SLOW),
            VOLUMES,
            NO_CSI_NODE);
    var missingPv = PodStorageHealth.of(pod(PVC, NONE), pvc(NONE), List.of(), unreachableNode());
    var notAPod =
        PodStorageHealth.of(Pod.parse("{\"kind\": \"Status\"}"), List.of(), List.of(), NO_CSI_NODE);

    assertThat(List.of(pvcOfAnotherNamespace, pvcOfAnotherPod, missingPv, notAPod))
        .allMatch(storage -> storage.state() == HealthState.UNKNOWN && !storage.isHealthy());
  }

  @Test
  void aHealthyPodSaysSinceWhen() {
    var storage =
        PodStorageHealth.of(
            pod(PVC, VolumeHealthStatus.reportedHealthy(TIME)), pvc(NONE), VOLUMES, NO_CSI_NODE);
    assertThat(storage.state()).isEqualTo(HealthState.REPORTED_HEALTHY);
    assertThat(storage.since()).contains(TIME);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'metadata': {'name': 'n'}, 'spec': {'drivers': [{'name': 'd'}]}, 'status': 5}",
        "{'metadata': {'name': 'n'}, 'spec': {'drivers': [{'name': 'd'}]}, 'status': {'storageHealth': 'x'}}",
        "{'metadata': {'name': 'n'}, 'spec': {'drivers': [{'name': 'd'}]}, 'status': {'storageHealth': [7]}}",
        "{'metadata': {'name': 'n'}, 'spec': 5, 'status': {'storageHealth': [{'name': 'd', 'healthConditions': 5}]}}",
        "{'metadata': 5, 'spec': {'drivers': [{'name': 'd'}]}, 'status': {'storageHealth': {}}}",
        "{'kind': 'Status', 'code': 500}"
      })
  void aMalformedCsiNodeIsUnknown(String json) {
    CsiNode node = CsiNode.parse(json(json));
    assertThat(PodStorageHealth.of(pod(PVC, NONE), pvc(NONE), VOLUMES, node).state())
        .isEqualTo(HealthState.UNKNOWN);
    assertThat(PodStorageHealth.ofAll(List.of(pod(PVC, NONE)), pvc(NONE), VOLUMES, List.of(node)))
        .extracting(PodStorageHealth::state)
        .containsExactly(HealthState.UNKNOWN);
  }

  @Test
  void manyPodsGetWhatEachWouldGetAlone() {
    List<Pod> pods =
        List.of(pod(PVC, SLOW), pod("'persistentVolumeClaim': {'claimName': 'other'}", NONE));
    List<Claim> claims = List.of(pvc("bank", /* ownerUid= */ "", NONE).get(0), pvc(SLOW).get(0));
    CsiNode node = unreachableNode("'volumeMode': 'Filesystem'");
    assertThat(PodStorageHealth.ofAll(pods, claims, VOLUMES, List.of(node)))
        .isEqualTo(
            pods.stream().map(pod -> PodStorageHealth.of(pod, claims, VOLUMES, node)).toList())
        .first()
        .satisfies(health -> assertThat(health.findings()).as("one of each source").hasSize(3));
    assertThat(node.storageHealth().get("d").conditions())
        .hasToString("[StorageUnreachable/NoRoute volumeMode=Filesystem]");
  }

  @Test
  void aPvcThatIsNotBoundIsUnknown() {
    Claim lost =
        new Claim("shop", "db-data", "c1", "7", "pv", /* isBound= */ false, SLOW, List.of());
    assertThat(PodStorageHealth.of(pod(PVC, NONE), List.of(lost), VOLUMES, NO_CSI_NODE).findings())
        .singleElement()
        .hasToString("volume data: Unknown/ClaimNotBound (NONE)");
  }

  /** The PVC was restored from a backup, a second after its fault began. */
  @Test
  void aFaultThatMayHaveBeenCopiedIsUnknown() {
    String restored = "'labels': {'velero.io/restore-name': 'r'}";
    var copiedFault = pvcCreatedAt(TIME.plusSeconds(1), restored, SLOW);
    assertThat(PodStorageHealth.of(pod(PVC, NONE), copiedFault, VOLUMES, NO_CSI_NODE).findings())
        .extracting(Finding::severity, Finding::source)
        .containsExactly(tuple(UNKNOWN, Source.NONE));
    var noHealth = pvcCreatedAt(TIME.plusSeconds(1), restored, NONE);
    assertThat(PodStorageHealth.of(pod(PVC, NONE), noHealth, VOLUMES, NO_CSI_NODE).state())
        .isEqualTo(HealthState.NOT_REPORTED);
  }

  private static PodStorageHealth withVsphereHealth(String health, String time) {
    String annotations =
        """
        'annotations': {'volumehealth.storage.kubernetes.io/health': '%s',
                        'volumehealth.storage.kubernetes.io/health-timestamp': %s}
        """
            .formatted(health, time);
    return PodStorageHealth.of(
        pod(PVC, NONE), pvcCreatedAt(TIME, annotations, NONE), VOLUMES, NO_CSI_NODE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "5",
        "''",
        "'yesterday'",
        "'Fri Apr  3 09:32:36 XYZT 2026'",
        "'Fri Apr  3 09:32:36  2026'",
        "'Thu Jan  1 00:00:00 UTC 1970'",
        "'Mon Jan  1 00:00:00 UTC 0001'",
        "'Tue Dec 31 23:59:59 UTC 2013'"
      })
  void vsphereHealthWithoutAUsableTimeShowsAFaultButProvesNoHealth(String time) {
    assertThat(withVsphereHealth("inaccessible", time).findings())
        .extracting(Finding::severity, Finding::source, Finding::since)
        .containsExactly(tuple(INACCESSIBLE, Source.CONTROLLER, null));
    assertThat(withVsphereHealth("accessible", time).state()).isEqualTo(HealthState.NOT_REPORTED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"'Wed Jan  1 00:00:00 UTC 2014'", "'Sun Mar  1 12:59:59 +03 2026'"})
  void aVsphereFaultFromBeforeThePvcIsUnknown(String time) {
    assertThat(withVsphereHealth("inaccessible", time).findings())
        .singleElement()
        .hasToString("volume data: Unknown/CopiedHealth (NONE)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "yesterday", "0001-01-01T00:00:00Z", "1970-01-01T00:00:00Z"})
  void anOddTimeHidesNoFaultInTheOtherAnnotationsOfARestoredPvc(String time) {
    String own =
        "{'healthConditions': [{'status': 'Inaccessible', 'reason': 'Gone'}], 'lastTransitionTime': '%s'}"
            .formatted(time);
    String ofNode =
        "{'node': 'n', 'state': 'unhealthy', 'since': '%s', 'lastChecked': '%s'}"
            .formatted(time, time);
    String metadata =
        "'labels': {'velero.io/restore-name': 'r'}, 'annotations': {'%s': %s, %s}"
            .formatted(HealthAnnotation.HEALTH, embedded(own), csiAddons("1", ofNode));
    List<Claim> claims = pvcCreatedAt(TIME, metadata, NONE);
    assertThat(PodStorageHealth.of(pod(PVC, NONE), claims, VOLUMES, NO_CSI_NODE).findings())
        .extracting(Finding::severity, Finding::source)
        .containsExactly(tuple(INACCESSIBLE, Source.CONTROLLER), tuple(DEGRADED, Source.NODE));
  }

  /**
   * The pod runs on the node "n", and its PVC has two reports: the row's text, and a valid one of
   * the second node. The last column is the severity of the finding, or empty if there is none.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          # report | second node | second state | expected
          {'state': 'unheal                       | other | healthy   | UNKNOWN
          ""                                      | other | healthy   | UNKNOWN
          []                                      | other | healthy   | UNKNOWN
          {}                                      | other | healthy   | UNKNOWN
          {'state': 'unhealthy', 'node': 7}       | other | healthy   | UNKNOWN
          {'state': 'healthy', 'node': 7}         | other | healthy   |
          {'state': 'melted', 'node': 'third'}    | other | healthy   |
          {'state': 'unhealthy', 'node': 'third'} | other | healthy   |
          garbage                                 | n     | healthy   |
          garbage                                 | n     | unhealthy | DEGRADED
          """)
  void anUnreadableCsiAddonsReportIsUnknownUnlessItIsOfAnotherNode(
      String report, String secondNode, String secondState, VolumeHealthStatusType expected) {
    String second = "{'node': '%s', 'state': '%s'}".formatted(secondNode, secondState);
    String annotations =
        "'annotations': {%s, %s}".formatted(csiAddons("uid-1", report), csiAddons("uid-2", second));
    var claims = pvcCreatedAt(TIME, annotations, NONE);

    assertThat(PodStorageHealth.of(pod(PVC, NONE), claims, VOLUMES, NO_CSI_NODE).findings())
        .extracting(Finding::severity)
        .isEqualTo(Stream.ofNullable(expected).toList());
  }

  /**
   * The PVC was created at 10:00. The finding begins at the later of "since" and the creation.
   * Without a last check, the report vouches for no time after its beginning.
   */
  @ParameterizedTest
  @CsvSource({
    // since, last checked, since of the finding, last check of the finding
    "2026-03-01T10:01:00Z, 2026-03-01T10:05:00Z, 2026-03-01T10:01:00Z, 2026-03-01T10:05:00Z",
    "2026-03-01T09:00:00Z, 2026-03-01T10:05:00Z, 2026-03-01T10:00:00Z, 2026-03-01T10:05:00Z",
    "2026-03-01T10:01:00Z, '', 2026-03-01T10:01:00Z, 2026-03-01T10:01:00Z",
    "'', 2026-03-01T10:05:00Z, , 2026-03-01T10:05:00Z"
  })
  void aCsiAddonsReportCountsFromThePvcsCreationToItsLastCheck(
      String since, String lastChecked, Instant expectedSince, Instant expectedLastChecked) {
    String report =
        "{'state': 'unhealthy', 'since': '%s', 'lastChecked': '%s'}".formatted(since, lastChecked);
    String annotations = "'annotations': {%s}".formatted(csiAddons("n", report));
    var claims = pvcCreatedAt(TIME, annotations, NONE);
    assertThat(PodStorageHealth.of(pod(PVC, NONE), claims, VOLUMES, NO_CSI_NODE).findings())
        .extracting(Finding::source, Finding::since, Finding::lastChecked)
        .containsExactly(tuple(Source.NODE, expectedSince, expectedLastChecked));
  }

  @Test
  void aCsiAddonsReportKeepsItsTimeIfThePvcHasNoCreationTime() {
    var claim =
        new Claim(
            "shop",
            "db-data",
            "c1",
            "7",
            "pv",
            /* isBound= */ true,
            NONE,
            List.of(),
            /* healthByPlace= */ Map.of(),
            /* nodeHealth= */ Map.of("n", SLOW),
            /* annotations= */ Map.of(),
            /* healthNotBefore= */ null,
            /* ownerPodUid= */ "");
    assertThat(PodStorageHealth.of(pod(PVC, NONE), List.of(claim), VOLUMES, NO_CSI_NODE).since())
        .contains(TIME);
  }

  @Test
  void aPvOfAnotherNameOrPvcIsNotUsedToMatchConditions() {
    // The PVC has the UID "c1", and is bound to the PV "pv".
    Set<AccessMode> modes = Set.of(AccessMode.READ_WRITE_ONCE);
    var others =
        List.of(
            new PersistentVolume(
                "other", "d", "h", "c1", /* isBound= */ true, modes, VolumeMode.FILESYSTEM),
            new PersistentVolume(
                "pv", "d", "h", "other", /* isBound= */ true, modes, VolumeMode.FILESYSTEM));
    CsiNode node = unreachableNode();
    assertThat(PodStorageHealth.of(pod(PVC, NONE), pvc(NONE), others, node).state())
        .isEqualTo(HealthState.UNKNOWN);
  }

  @Test
  void aMissingPvDoesNotMatterWhileTheCsiNodeHasNoConditions() {
    var node =
        new CsiNode(
            "n", Set.of("d"), Map.of("d", StorageHealthStatus.reportedHealthy(TIME)), List.of());
    assertThat(PodStorageHealth.of(pod(PVC, NONE), pvc(NONE), List.of(), node).isHealthy())
        .isTrue();
  }

  @Test
  void theCsiNodeOfAnotherNodeIsRejected() {
    // Only a CSINode that is both damaged and unnamed could be that of the pod's node.
    var damagedButNamed = new CsiNode("m", Set.of(), Map.of(), List.of("status: not an object"));
    var unnamedButIntact = new CsiNode("", Set.of(), Map.of(), List.of());
    for (CsiNode other : List.of(damagedButNamed, unnamedButIntact)) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> PodStorageHealth.of(pod(PVC, NONE), List.of(), VOLUMES, other))
          .withMessageContaining("runs on node \"n\"");
      assertThat(
              PodStorageHealth.ofAll(List.of(pod(PVC, NONE)), pvc(NONE), VOLUMES, List.of(other)))
          .extracting(PodStorageHealth::state)
          .containsExactly(HealthState.NOT_REPORTED);
    }
  }

  private static Pod podOn(
      String nodeName, Map<String, VolumeHealthStatus> health, List<Pod.Volume> volumes) {
    return new Pod(
        "shop",
        "db",
        "p1",
        health,
        /* problems= */ List.of(),
        nodeName,
        volumes,
        /* annotatedHealth= */ Map.of(),
        /* labels= */ Map.of(),
        /* isRunning= */ false);
  }

  @Test
  void noCsiNodeAffectsAPodThatIsNotScheduled() {
    var volumes = List.of(new Pod.Volume("data", "", /* isEphemeral= */ false, "d"));
    Pod pending = podOn(/* nodeName= */ "", Map.of(), volumes);
    CsiNode node = unreachableNode();
    assertThat(PodStorageHealth.of(pending, List.of(), List.of(), node).findings()).isEmpty();
  }

  @Test
  void aPodIsReportedHealthyOnlyIfItHasVolumesAndEachOneIs() {
    var health = Map.of("data", VolumeHealthStatus.reportedHealthy(TIME));
    var volumes =
        List.of(
            new Pod.Volume("data", "", /* isEphemeral= */ false, "d"),
            new Pod.Volume("logs", "", /* isEphemeral= */ false, "d"));
    var pods = List.of(podOn("n", health, volumes), podOn(/* nodeName= */ "", Map.of(), List.of()));
    assertThat(PodStorageHealth.ofAll(pods, List.of(), List.of(), List.of()))
        .extracting(PodStorageHealth::state)
        .containsExactly(HealthState.NOT_REPORTED, HealthState.NOT_REPORTED);
  }

  @Test
  void aPodIsHealthySinceTheLatestRecoveryOfAnySource() {
    Instant later = TIME.plusSeconds(1);
    var node =
        new CsiNode(
            "n", Set.of("d"), Map.of("d", StorageHealthStatus.reportedHealthy(later)), List.of());
    Pod pod = pod(PVC, VolumeHealthStatus.reportedHealthy(TIME));
    assertThat(PodStorageHealth.of(pod, pvc(NONE), VOLUMES, node).since()).contains(later);
  }

  @Test
  void aFindingOutweighsTheHealthyReportOfAnotherSource() {
    Pod pod = pod(PVC, VolumeHealthStatus.reportedHealthy(TIME.plusSeconds(1)));
    var storage = PodStorageHealth.of(pod, pvc(SLOW), VOLUMES, NO_CSI_NODE);
    assertThat(storage.isReportedHealthy()).isFalse();
    assertThat(storage.healthySince()).isNull();
    assertThat(storage.since()).contains(TIME);
    assertThat(Stream.of(VolumeHealthStatusType.values()).filter(storage::has))
        .containsExactly(DEGRADED);
  }
}
