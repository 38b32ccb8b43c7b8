package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/**
 * jqwik generators for volume and storage health. With the testkit and {@code net.jqwik:jqwik} on
 * the class path, {@code @ForAll} finds them by parameter type, without any setup. This property
 * checks that a reconciler is idempotent:
 *
 * <pre>{@code
 * @Property
 * void repeatingAReportChangesNothing(
 *     @ForAll VolumeHealthStatus stored, @ForAll VolumeHealthReport report) {
 *   Instant now = Instant.parse("2026-01-01T00:00:00Z");
 *   // Call your own reconciler here.
 *   VolumeHealthStatus once = HealthReconciler.reconcile(stored, report, now);
 *   VolumeHealthStatus twice = HealthReconciler.reconcile(once, report, now.plusSeconds(60));
 *   assertEquals(once, twice);
 * }
 * }</pre>
 *
 * <p>Those two parameters are generated independently. Most reconciler bugs only appear when the
 * report is equal or close to the stored status; to get such pairs, declare a single
 * {@code @ForAll} {@link VolumeUpdate} parameter instead.
 *
 * <h2>Supported parameter types</h2>
 *
 * <ul>
 *   <li>Volume health: {@link VolumeHealthCondition}, {@link VolumeHealthReport}, {@link
 *       VolumeHealthStatus} and {@link VolumeUpdate}.
 *   <li>Storage health: {@link StorageHealthCondition}, {@link StorageHealthReport}, {@link
 *       StorageHealthStatus} and {@link StorageUpdate}.
 *   <li>Kubernetes objects: {@link Claim}, {@link PersistentVolume}, {@link Pod} and {@link
 *       CsiNode}.
 *   <li>CSI messages: {@link VolumeHealth}, {@link ControllerGetVolumeHealthResponse}, {@link
 *       ControllerListVolumeHealthResponse}, {@link NodeGetVolumeHealthResponse} and {@link
 *       NodeGetStorageHealthResponse}.
 * </ul>
 *
 * <p>To customize a generator, call the methods of this class from a jqwik {@code @Provide} method,
 * and name that method in {@code @ForAll("name")}. For example, {@code
 * volumeUpdates(volumeStatuses(KubernetesVersion.V1_38))} generates the stored statuses of
 * Kubernetes v1.38, which include {@code Healthy} and {@code Unknown}. The default is v1.37, as for
 * the engine and the fakes.
 *
 * <h2>Valid and invalid values</h2>
 *
 * <p>What a parameter gets depends on its type:
 *
 * <ul>
 *   <li>Reports and {@code VolumeHealth} messages are a mix. Five in six are built from valid
 *       conditions, and one in six from invalid ones.
 *   <li>All other types get only valid values.
 * </ul>
 *
 * <p>To get only invalid values, annotate the parameter with {@link Invalid}. Valid values stay
 * valid while they shrink, and invalid ones stay invalid.
 *
 * <h2>Partly unknown reports</h2>
 *
 * <p>A report is partly unknown if one of several checks has failed. Such reports come from a
 * poller or from {@link VolumeHealthReport#combine}. About one in twelve reports and updates is
 * partly unknown. To get more of them, annotate the parameter with {@link WithFailedChecks}.
 *
 * <h2>Texts, sizes and times</h2>
 *
 * <p>About six in seven reasons and messages come from a small set, so that conditions often share
 * one. The others cover all characters and lengths that the API allows.
 *
 * <p>Boundary cases, such as 16 conditions or texts at their size limit, are frequent. The
 * generators of conditions declare the shortest and longest texts as jqwik edge cases. The
 * generators of lists do the same for 0, 1, 15 and 16 conditions.
 *
 * <p>Every field that is optional in the API is sometimes missing, so a transition time can be
 * null. All other transition times are at most a day before 2026-01-01T00:00:00Z, so use that time
 * or a later one as the current time. For older times and clock skew, use {@link
 * #volumeStatuses(KubernetesVersion, Instant)} or {@link #storageStatuses(KubernetesVersion,
 * Instant)}.
 *
 * <h2>Kubernetes objects</h2>
 *
 * <p>Objects are generated separately, and do not refer to each other. For a matching pod,
 * PersistentVolumeClaim (PVC) and PersistentVolume, use {@code TestCluster.Volume}.
 *
 * <p>Names vary, so read them from the generated object. The JSON also varies as it does between
 * writers, for example in the order of conditions. A {@code Pod} parameter gets {@link
 * #podsInAnyPhase}. For running pods only, use {@link #pods}.
 */
public final class HealthArbitraries {

  private static final ConditionArbitraries<VolumeHealthCondition> VOLUME =
      ConditionArbitraries.volume(ApiRules.KUBERNETES);
  private static final ConditionArbitraries<StorageHealthCondition> STORAGE =
      ConditionArbitraries.storage(ApiRules.KUBERNETES);

  // An edit turns stored conditions into the next report.
  private static final Arbitrary<ConditionEdit<VolumeHealthCondition>> VOLUME_EDITS =
      ConditionEdit.any(VOLUME);
  private static final Arbitrary<ConditionEdit<StorageHealthCondition>> STORAGE_EDITS =
      ConditionEdit.any(STORAGE);

  /** Whether an update has a failed check. It shrinks toward false. */
  private static final Arbitrary<Boolean> FAILED_CHECKS =
      Arbitraries.frequency(Tuple.of(9, false), Tuple.of(1, true));

  /**
   * The input of one reconciliation: stored volume health, and the conditions that the driver
   * reports next. As a {@code @ForAll} parameter, the report is usually equal or close to the
   * stored status. With {@link Invalid}, the reported conditions are invalid and unrelated to it.
   *
   * <p>In jqwik's default run of 1,000 updates, each of these occurs at least about 20 times:
   *
   * <ul>
   *   <li>One field of one condition changes, or a reason changes only in case.
   *   <li>The report is equal or reordered, adds or removes a condition, or has 17 conditions. A
   *       report sorts its conditions and keeps 16, so test order and size with {@link #reported}.
   *   <li>A fault is followed by a healthy, an unknown or a partly unknown report.
   *   <li>The stored status is absent, has 16 conditions, or lacks a time. With the statuses of
   *       v1.38, it is also {@code Healthy} or {@code Unknown}.
   * </ul>
   *
   * <p>The driver may report an unrecognized condition beside known ones. {@link #report} ignores
   * that condition. A plain {@code Unknown} condition stands for a failed check instead, so the
   * report can be partly unknown even without {@code hasFailedCheck}.
   *
   * @param stored the status that Kubernetes currently stores
   * @param reported the reported conditions, in the driver's order. There may be more than 16
   * @param hasFailedCheck whether a further check has failed, so that the report is unknown, at
   *     least in part
   */
  public record VolumeUpdate(
      VolumeHealthStatus stored,
      @EmptyIfMissing List<VolumeHealthCondition> reported,
      @EmptyIfMissing boolean hasFailedCheck) {

    public VolumeUpdate {
      reported = List.copyOf(reported);
    }

    /** Returns the reported conditions, and any failed check, as a report, which sorts them. */
    public VolumeHealthReport report() {
      VolumeHealthReport report = VolumeHealthReport.of(reported);
      return hasFailedCheck ? FailedChecksConfigurator.plusFailedCheck(report) : report;
    }
  }

  /**
   * The input of one reconciliation: stored storage health, and the conditions that the driver
   * reports next. As a {@code @ForAll} parameter, the report is usually equal or close to the
   * stored status. With {@link Invalid}, the reported conditions are invalid and unrelated to it.
   * {@link VolumeUpdate} describes the generated cases, which are the same for storage.
   *
   * @param stored the status that Kubernetes currently stores
   * @param reported the reported conditions, in the driver's order. There may be more than 16
   * @param hasFailedCheck whether a further check has failed, so that the report is unknown, at
   *     least in part
   */
  public record StorageUpdate(
      StorageHealthStatus stored,
      @EmptyIfMissing List<StorageHealthCondition> reported,
      @EmptyIfMissing boolean hasFailedCheck) {

    public StorageUpdate {
      reported = List.copyOf(reported);
    }

    /** Returns the reported conditions, and any failed check, as a report, which sorts them. */
    public StorageHealthReport report() {
      StorageHealthReport report = StorageHealthReport.of(reported);
      return hasFailedCheck ? FailedChecksConfigurator.plusFailedCheck(report) : report;
    }
  }

  private HealthArbitraries() {}

  /** Generates adverse volume conditions that every API server accepts. */
  public static Arbitrary<VolumeHealthCondition> volumeConditions() {
    return VOLUME.valid();
  }

  /**
   * Generates volume conditions with an invalid reason, an oversized message or an unrecognized
   * status.
   */
  public static Arbitrary<VolumeHealthCondition> invalidVolumeConditions() {
    return VOLUME.invalid();
  }

  /**
   * Generates lists of up to 16 valid volume conditions, in any order. No two have the same status
   * and reason.
   */
  public static Arbitrary<List<VolumeHealthCondition>> volumeConditionLists() {
    return VOLUME.lists();
  }

  /**
   * Generates lists of volume conditions with an invalid condition, a duplicate, or 17 conditions.
   */
  public static Arbitrary<List<VolumeHealthCondition>> invalidVolumeConditionLists() {
    return VOLUME.invalidLists();
  }

  /**
   * Generates healthy, unhealthy, unknown and partly unknown volume reports. Their adverse
   * conditions are valid.
   */
  public static Arbitrary<VolumeHealthReport> volumeReports() {
    return reports(VOLUME, VolumeHealthReport::of, VolumeHealthReport::combine);
  }

  private static <C extends HealthCondition<C>, R> Arbitrary<R> reports(
      ConditionArbitraries<C> conditions,
      Function<List<C>, R> ofOneCheck,
      Function<List<R>, R> combine) {
    Arbitrary<R> unknown = conditions.unknownLists().map(ofOneCheck);
    Arbitrary<R> unhealthy = conditions.lists().filter(list -> !list.isEmpty()).map(ofOneCheck);
    Arbitrary<R> partlyUnknown =
        Combinators.combine(unhealthy, unknown)
            .as((found, failed) -> combine.apply(List.of(found, failed)))
            .withoutEdgeCases();
    return Arbitraries.frequencyOf(
        Tuple.of(8, conditions.lists().map(ofOneCheck)),
        Tuple.of(1, unknown),
        Tuple.of(1, partlyUnknown));
  }

  /**
   * Generates the successive reports of one volume, to test code that depends on earlier reports,
   * such as debouncing or flap detection. In a plain {@code List<VolumeHealthReport>}, a fault
   * almost never repeats.
   *
   * <p>A series varies one valid fault through 1 to 10 phases. About nine in ten phases have 1 to 4
   * reports, and the others have up to 40. A series is never empty, and has about 24 reports on
   * average. Each phase, including the first, is one of these:
   *
   * <table class="striped">
   * <caption>Phases</caption>
   * <tr><th>Share</th><th>Reports</th></tr>
   * <tr><td>25%</td><td>The fault, unchanged</td></tr>
   * <tr><td>25%</td><td>Healthy</td></tr>
   * <tr><td>15%</td><td>Unknown, because the check fails</td></tr>
   * <tr><td>10%</td><td>The fault, with a new message each time</td></tr>
   * <tr><td>5%</td><td>The fault with the next more severe status, if there is one</td></tr>
   * <tr><td>5%</td><td>The fault and a second one</td></tr>
   * <tr><td>5%</td><td>Only the second fault</td></tr>
   * <tr><td>5%</td><td>Partly unknown: the second fault, while the check for the first fails</td></tr>
   * <tr><td>5%</td><td>Flapping: the fault and healthy, in turn</td></tr>
   * </table>
   *
   * <p>Reports have no times, so advance your clock by one poll interval for each.
   */
  public static Arbitrary<List<VolumeHealthReport>> volumeReportSeries() {
    return ReportSeries.of(VOLUME.valid());
  }

  /**
   * Generates successive lists of a driver's unhealthy volumes, to test a rule for recovery such as
   * that of {@code RecoveryTracker}. A series has 3 to 12 cycles of the same three volumes, whose
   * health changes between cycles. One in four lists fails, before or after some of its pages. A
   * list may skip an unhealthy volume, repeat a volume, or split its conditions between two pages.
   *
   * <p>Each series keeps two promises, also while it shrinks:
   *
   * <ul>
   *   <li>If two complete lists in a row omit a volume, it is healthy during the second. So each
   *       report of a correct rule is unknown, or equals the {@linkplain ListCycle#actual true
   *       health}.
   *   <li>The last two lists are complete, skip nothing, and have the same health. So a correct
   *       rule ends with the true health of every volume.
   * </ul>
   */
  public static Arbitrary<List<ListCycle>> listCycles() {
    return ListCycleArbitraries.series();
  }

  /**
   * Generates volume reports from {@link #invalidVolumeConditionLists}. A report repairs its input,
   * and lists what was wrong in {@code problems()}, which is never empty here.
   */
  public static Arbitrary<VolumeHealthReport> invalidVolumeReports() {
    return VOLUME.invalidLists().map(VolumeHealthReport::of);
  }

  /**
   * Generates volume statuses that Kubernetes v1.37 accepts, which have only adverse conditions.
   */
  public static Arbitrary<VolumeHealthStatus> volumeStatuses() {
    return volumeStatuses(KubernetesVersion.V1_37);
  }

  /**
   * Generates volume statuses that the given Kubernetes version accepts. From v1.38 on, they
   * include explicitly healthy and unknown ones.
   */
  public static Arbitrary<VolumeHealthStatus> volumeStatuses(KubernetesVersion version) {
    return StatusArbitraries.volume(
        StatusArbitraries.accepted(VOLUME, version), version, StatusArbitraries.defaultTimes());
  }

  /**
   * Generates volume statuses that the given Kubernetes version accepts, with the times that a
   * cluster has at {@code now}: up to 1,000 days old, or up to a day ahead, as after clock skew.
   */
  public static Arbitrary<VolumeHealthStatus> volumeStatuses(
      KubernetesVersion version, Instant now) {
    return StatusArbitraries.volume(
        StatusArbitraries.accepted(VOLUME, version), version, StatusArbitraries.timesAround(now));
  }

  /**
   * Generates volume statuses that every API server rejects, because they have an invalid condition
   * or 17 conditions.
   */
  public static Arbitrary<VolumeHealthStatus> invalidVolumeStatuses() {
    return StatusArbitraries.volume(
        StatusArbitraries.rejected(VOLUME),
        KubernetesVersion.V1_38,
        StatusArbitraries.defaultTimes());
  }

  /**
   * Generates pairs of a stored status from the given generator and a report that is equal or close
   * to it. The reported conditions are one of these:
   *
   * <ul>
   *   <li>the recognized stored conditions, unchanged or reordered
   *   <li>those conditions with one field of one condition changed, or only the case or the end of
   *       a reason
   *   <li>those conditions with one removed, or one added, which may be unknown or come with a new
   *       message of another
   *   <li>those conditions and further ones, 17 in all
   *   <li>no conditions, or a single unrelated one
   *   <li>only unknown conditions: those of a failed check, of a newer driver, or the stored ones
   * </ul>
   *
   * <p>In one in ten updates, a further check has failed.
   */
  public static Arbitrary<VolumeUpdate> volumeUpdates(Arbitrary<VolumeHealthStatus> statuses) {
    return Combinators.combine(statuses, VOLUME_EDITS, FAILED_CHECKS)
        .as((stored, edit, hasFailedCheck) ->
            new VolumeUpdate(stored, edit.nextReport(stored.conditions()), hasFailedCheck));
  }

  /** Generates adverse storage conditions that every API server accepts. */
  public static Arbitrary<StorageHealthCondition> storageConditions() {
    return STORAGE.valid();
  }

  /**
   * Generates storage conditions with an invalid reason, an oversized message or an unrecognized
   * status.
   */
  public static Arbitrary<StorageHealthCondition> invalidStorageConditions() {
    return STORAGE.invalid();
  }

  /**
   * Generates lists of up to 16 valid storage conditions, in any order. No two have the same
   * status, reason and modes.
   */
  public static Arbitrary<List<StorageHealthCondition>> storageConditionLists() {
    return STORAGE.lists();
  }

  /**
   * Generates lists of storage conditions with an invalid condition, a duplicate, or 17 conditions.
   */
  public static Arbitrary<List<StorageHealthCondition>> invalidStorageConditionLists() {
    return STORAGE.invalidLists();
  }

  /**
   * Generates healthy, unhealthy, unknown and partly unknown storage reports. Their adverse
   * conditions are valid.
   */
  public static Arbitrary<StorageHealthReport> storageReports() {
    return reports(STORAGE, StorageHealthReport::of, StorageHealthReport::combine);
  }

  /**
   * Generates storage reports from {@link #invalidStorageConditionLists}. A report repairs its
   * input, and lists what was wrong in {@code problems()}, which is never empty here.
   */
  public static Arbitrary<StorageHealthReport> invalidStorageReports() {
    return STORAGE.invalidLists().map(StorageHealthReport::of);
  }

  /**
   * Generates storage statuses that Kubernetes v1.37 accepts, which have only adverse conditions.
   */
  public static Arbitrary<StorageHealthStatus> storageStatuses() {
    return storageStatuses(KubernetesVersion.V1_37);
  }

  /**
   * Generates storage statuses that the given Kubernetes version accepts. From v1.38 on, they
   * include explicitly healthy and unknown ones.
   */
  public static Arbitrary<StorageHealthStatus> storageStatuses(KubernetesVersion version) {
    return StatusArbitraries.storage(
        StatusArbitraries.accepted(STORAGE, version), version, StatusArbitraries.defaultTimes());
  }

  /**
   * Generates storage statuses that the given Kubernetes version accepts, with the times that a
   * cluster has at {@code now}: up to 1,000 days old, or up to a day ahead, as after clock skew.
   */
  public static Arbitrary<StorageHealthStatus> storageStatuses(
      KubernetesVersion version, Instant now) {
    return StatusArbitraries.storage(
        StatusArbitraries.accepted(STORAGE, version), version, StatusArbitraries.timesAround(now));
  }

  /**
   * Generates storage statuses that every API server rejects, because they have an invalid
   * condition or 17 conditions.
   */
  public static Arbitrary<StorageHealthStatus> invalidStorageStatuses() {
    return StatusArbitraries.storage(
        StatusArbitraries.rejected(STORAGE),
        KubernetesVersion.V1_38,
        StatusArbitraries.defaultTimes());
  }

  /**
   * Generates pairs of a stored status from the given generator and a report that is equal or close
   * to it. The reports are like those of {@link #volumeUpdates}, and the fields that change include
   * both modes. The reported conditions have no transition times.
   */
  public static Arbitrary<StorageUpdate> storageUpdates(Arbitrary<StorageHealthStatus> statuses) {
    return Combinators.combine(statuses, STORAGE_EDITS, FAILED_CHECKS)
        .as((stored, edit, hasFailedCheck) ->
            new StorageUpdate(stored, edit.nextReport(withoutTimes(stored)), hasFailedCheck));
  }

  /**
   * Generates bound PersistentVolumeClaims (PVCs) whose health comes from the given generator. They
   * do not match the generated pods and PersistentVolumes; {@code TestCluster.Volume} has a
   * matching set.
   */
  public static Arbitrary<Claim> claims(Arbitrary<VolumeHealthStatus> statuses) {
    return claimJson(statuses).map(Claim::parse);
  }

  /**
   * Generates the JSON of bound PVCs whose health comes from the given generator, for an API server
   * or a Kubernetes client.
   */
  public static Arbitrary<String> claimJson(Arbitrary<VolumeHealthStatus> statuses) {
    return Combinators.combine(Manifests.numbers(), statuses, JsonLayout.any())
        .as(Manifests::claim);
  }

  /**
   * Generates PersistentVolumes (PVs) with any access modes and either volume mode. Most are Bound
   * and have a CSI driver, with a volume handle in one of the forms that real drivers use. Others
   * are Available, Released or Failed, or have no CSI driver. They do not match the generated PVCs;
   * {@code TestCluster.Volume} has a matching set.
   */
  public static Arbitrary<PersistentVolume> persistentVolumes() {
    return persistentVolumeJson().map(PersistentVolume::parse);
  }

  /** Generates the JSON of {@link #persistentVolumes}, for an API server or a Kubernetes client. */
  public static Arbitrary<String> persistentVolumeJson() {
    return VolumeArbitraries.valid();
  }

  /**
   * Generates running pods with one to three volumes, whose health comes from the given generator.
   * They do not match the generated PVCs; {@code TestCluster.Volume} has a matching set.
   *
   * <p>A pod's volume is rarely named after its PVC. A volume may also be generic ephemeral, inline
   * CSI, or of a kind without health, such as a token, but each pod has at least one volume that
   * can have health. A volume may be mounted, used as a block device, used only by an init
   * container, or used by no container.
   */
  public static Arbitrary<Pod> pods(Arbitrary<VolumeHealthStatus> statuses) {
    return podJson(statuses, KubernetesVersion.V1_38, PodLayout.running()).map(Pod::parse);
  }

  /**
   * Generates the JSON of {@link #podsInAnyPhase}, for an API server or a Kubernetes client.
   *
   * @param statuses generates the health of each volume
   * @param version the Kubernetes version whose status format to use
   */
  public static Arbitrary<String> podJson(
      Arbitrary<VolumeHealthStatus> statuses, KubernetesVersion version) {
    return podJson(statuses, version, PodLayout.any());
  }

  private static Arbitrary<String> podJson(
      Arbitrary<VolumeHealthStatus> statuses,
      KubernetesVersion version,
      Arbitrary<PodLayout> layouts) {
    return Combinators.combine(
            Manifests.numbers(),
            statuses.list().ofMinSize(1).ofMaxSize(PodLayout.MAX_VOLUMES),
            JsonLayout.any(),
            layouts)
        .as((number, volumes, jsonLayout, podLayout) ->
            Manifests.pod(number, volumes, version, jsonLayout, podLayout));
  }

  /**
   * Generates pods as {@link #pods} does, which may also be Pending, terminating, Succeeded or
   * Failed, or wait for a new sandbox after a reboot. Each is scheduled to a node. A terminating
   * pod has a finalizer, so an API server keeps it.
   */
  public static Arbitrary<Pod> podsInAnyPhase(Arbitrary<VolumeHealthStatus> statuses) {
    return podJson(statuses, KubernetesVersion.V1_38).map(Pod::parse);
  }

  /**
   * Generates CSINodes with one or two drivers, whose storage health comes from the given
   * generator.
   */
  public static Arbitrary<CsiNode> csiNodes(Arbitrary<StorageHealthStatus> statuses) {
    return csiNodeJson(statuses).map(CsiNode::parse);
  }

  /**
   * Generates the JSON of CSINodes with one or two drivers, for an API server or a Kubernetes
   * client.
   *
   * @param statuses generates the storage health of each driver
   */
  public static Arbitrary<String> csiNodeJson(Arbitrary<StorageHealthStatus> statuses) {
    return Combinators.combine(
            Manifests.numbers(), statuses.list().ofMinSize(1).ofMaxSize(2), JsonLayout.any())
        .as(Manifests::csiNode);
  }

  /**
   * Generates CSI {@code VolumeHealth} messages with exactly the given conditions, neither sorted
   * nor repaired.
   */
  public static Arbitrary<VolumeHealth> volumeHealth(
      Arbitrary<List<VolumeHealthCondition>> conditions) {
    return ResponseArbitraries.volumes(conditions);
  }

  /** Generates ControllerGetVolumeHealth responses within the limits of both CSI and Kubernetes. */
  public static Arbitrary<ControllerGetVolumeHealthResponse> controllerGetResponses() {
    return controllerGetResponses(ResponseArbitraries.validVolumes());
  }

  private static Arbitrary<ControllerGetVolumeHealthResponse> controllerGetResponses(
      Arbitrary<VolumeHealth> volumes) {
    return volumes.map(
        health -> ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build());
  }

  /**
   * Generates ControllerGetVolumeHealth responses with no {@code volume_health}, no volume ID, or
   * invalid conditions.
   */
  public static Arbitrary<ControllerGetVolumeHealthResponse> invalidControllerGetResponses() {
    return ResponseArbitraries.orEmpty(
        controllerGetResponses(ResponseArbitraries.invalidVolumes()),
        ControllerGetVolumeHealthResponse.getDefaultInstance());
  }

  /** Generates NodeGetVolumeHealth responses within the limits of both CSI and Kubernetes. */
  public static Arbitrary<NodeGetVolumeHealthResponse> nodeGetResponses() {
    return nodeGetResponses(ResponseArbitraries.validVolumes());
  }

  private static Arbitrary<NodeGetVolumeHealthResponse> nodeGetResponses(
      Arbitrary<VolumeHealth> volumes) {
    return volumes.map(
        health -> NodeGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build());
  }

  /**
   * Generates NodeGetVolumeHealth responses with no {@code volume_health}, no volume ID, or invalid
   * conditions.
   */
  public static Arbitrary<NodeGetVolumeHealthResponse> invalidNodeGetResponses() {
    return ResponseArbitraries.orEmpty(
        nodeGetResponses(ResponseArbitraries.invalidVolumes()),
        NodeGetVolumeHealthResponse.getDefaultInstance());
  }

  /**
   * Generates ControllerListVolumeHealth responses within the limits of both CSI and Kubernetes.
   * Each has up to four volumes, with or without a {@code next_token}.
   */
  public static Arbitrary<ControllerListVolumeHealthResponse> controllerListResponses() {
    return ResponseArbitraries.pages(ResponseArbitraries.validVolumes());
  }

  /**
   * Generates ControllerListVolumeHealth pages in which one entry has no volume ID or invalid
   * conditions.
   */
  public static Arbitrary<ControllerListVolumeHealthResponse> invalidControllerListResponses() {
    return ResponseArbitraries.invalidPages();
  }

  /** Generates NodeGetStorageHealth responses within the limits of both CSI and Kubernetes. */
  public static Arbitrary<NodeGetStorageHealthResponse> nodeStorageResponses() {
    return nodeStorageResponses(ConditionArbitraries.storage(ApiRules.CSI).lists());
  }

  /**
   * Generates NodeGetStorageHealth responses with the given conditions, neither sorted nor
   * repaired. CSI has both an access mode and a volume mode or neither, so a condition with only
   * one of them becomes an entry for each value of the other.
   */
  public static Arbitrary<NodeGetStorageHealthResponse> nodeStorageResponses(
      Arbitrary<List<StorageHealthCondition>> conditions) {
    return ResponseArbitraries.storage(conditions);
  }

  /**
   * Generates NodeGetStorageHealth responses whose conditions violate a rule of CSI or Kubernetes.
   */
  public static Arbitrary<NodeGetStorageHealthResponse> invalidNodeStorageResponses() {
    return nodeStorageResponses(ResponseArbitraries.invalidLists(ConditionArbitraries::storage));
  }

  private static List<StorageHealthCondition> withoutTimes(StorageHealthStatus stored) {
    return stored.conditions().stream().map(condition -> condition.since(null)).toList();
  }
}
