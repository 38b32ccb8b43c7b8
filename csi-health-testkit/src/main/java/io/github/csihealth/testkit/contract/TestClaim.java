package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.VolumeVariant;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A PVC of a history: what its volume reports, and what it may store meanwhile. */
final class TestClaim {
  static final String RESOURCE = "persistentvolumeclaims";
  static final String VOLUMES = "persistentvolumes";

  final String name;
  final String handle;
  private final ContractEnvironment environment;
  private final String namespace;
  private final VolumeObjects objects;
  private final VolumeVariant variant;
  private String volumeName;
  private int capacity = 1;
  private List<VolumeHealthCondition> truth = List.of();
  private List<VolumeHealthCondition> reported = List.of();

  /** What it stored when the step began. */
  private VolumeHealthStatus baseline = VolumeHealthStatus.ABSENT;

  /** Earlier reports of this step, which it may store until it has stored the latest one. */
  private final List<List<VolumeHealthCondition>> superseded = new ArrayList<>();

  private Instant stepStart;
  private boolean mayLagInMessages;

  /** If set, it replaces the usual checks of conditions and time until the step ends. */
  private @Nullable Predicate<VolumeHealthStatus> tolerated;

  /**
   * The conditions of the volume of an earlier PVC with this name. It may store them until the
   * controller has seen that the PV of that volume is Released.
   */
  private List<VolumeHealthCondition> inheritable = List.of();

  private boolean hasInherited;

  TestClaim(
      ContractEnvironment environment,
      String namespace,
      String name,
      String handle,
      int number,
      VolumeVariant variant) {
    volumeName = variant.volumeName(namespace + "-" + name + "-" + number);
    this.variant = variant;
    this.environment = environment;
    this.namespace = namespace;
    this.name = name;
    this.handle = handle;
    objects = new VolumeObjects(namespace, name, UUID.randomUUID().toString());
    stepStart = environment.time().now();
  }

  String volumeName() {
    return volumeName;
  }

  /** Call this before the PV is created. */
  void reuseVolumeNameOf(TestClaim predecessor) {
    volumeName = predecessor.volumeName;
  }

  void createBound(String driver, VolumeHealthStatus health) {
    createVolume(driver, "Bound");
    create(volumeName(), "Bound", health);
    // Finalizers keep these objects.
    if (variant.state() == VolumeVariant.State.TERMINATING) {
      environment.server().delete(RESOURCE, namespace, name);
    } else if (variant.state() == VolumeVariant.State.VOLUME_TERMINATING) {
      environment.server().delete(VOLUMES, "", volumeName);
    }
  }

  void createVolume(String driver, String phase) {
    ObjectNode volume = objects.volume(volumeName, driver, handle, phase);
    environment.server().create(variant.adaptVolume(volume, driver).toString());
  }

  /** In the order of dynamic provisioning. */
  void bind() {
    createVolume(environment.driverName(), "Pending");
    environment
        .server()
        .patchStatus(VOLUMES, "", volumeName, "{\"status\": {\"phase\": \"Bound\"}}");
    environment
        .server()
        .patch(RESOURCE, namespace, name, "{\"spec\": {\"volumeName\": \"" + volumeName + "\"}}");
    patchStatus("\"phase\": \"Bound\"");
  }

  /** With its health from the start, so that a running controller never sees it without. */
  synchronized void create(String volumeName, String phase, VolumeHealthStatus health) {
    baseline = health;
    ObjectNode claim = objects.claim(volumeName, phase, health);
    environment.server().create(variant.adaptClaim(claim, environment.driverName()).toString());
  }

  void delete() {
    purge(RESOURCE, namespace, name);
  }

  /** Deletes an object if it exists, even if it has finalizers. */
  private void purge(String resource, String inNamespace, String object) {
    environment.server().delete(resource, inNamespace, object);
    if (environment.server().get(resource, inNamespace, object).isPresent()) {
      environment
          .server()
          .patch(resource, inNamespace, object, "{\"metadata\": {\"finalizers\": null}}");
    }
  }

  /** Does what Kubernetes does a moment after the PVC is deleted: the claimRef stays. */
  void releaseVolume() {
    if (environment.server().get(VOLUMES, "", volumeName).isPresent()) {
      environment
          .server()
          .patchStatus(VOLUMES, "", volumeName, "{\"status\": {\"phase\": \"Released\"}}");
    }
  }

  void deleteWithVolume() {
    delete();
    purge(VOLUMES, "", volumeName);
  }

  synchronized void resize() {
    patchStatus("\"capacity\": {\"storage\": \"" + ++capacity + "Gi\"}");
  }

  void erase() {
    tolerate(stored -> true);
    patchStatus("\"healthStatus\": null");
  }

  private void patchStatus(String field) {
    environment.server().patchStatus(RESOURCE, namespace, name, "{\"status\": {" + field + "}}");
  }

  synchronized List<VolumeHealthCondition> truth() {
    return truth;
  }

  synchronized void report(List<VolumeHealthCondition> conditions) {
    mayLagInMessages =
        Laws.sameKeys(truth, conditions)
            && (mayLagInMessages || !Laws.sameContent(truth, conditions));
    truth = conditions;
    serve(conditions);
  }

  /** Reports new conditions, although those reported earlier in this step may not be stored yet. */
  synchronized void supersede(List<VolumeHealthCondition> conditions) {
    if (!Laws.sameKeys(truth, baseline.conditions()) && !Laws.sameKeys(truth, conditions)) {
      superseded.add(truth);
    }
    report(conditions);
  }

  /** Reports something that need not be stored as it is. */
  synchronized void serve(List<VolumeHealthCondition> conditions) {
    reported = conditions;
    environment.backend().set(handle, conditions);
  }

  synchronized void tolerate(Predicate<VolumeHealthStatus> states) {
    tolerated = states;
  }

  synchronized void setInheritable(List<VolumeHealthCondition> conditions) {
    inheritable = conditions;
  }

  synchronized boolean mayInheritHealth() {
    return !inheritable.isEmpty();
  }

  synchronized void beginStep() {
    baseline = stored();
    stepStart = environment.time().now();
    tolerated = null;
    superseded.clear();
    hasInherited = false;
  }

  VolumeHealthStatus stored() {
    return environment.server().claim(namespace, name).healthIn(HealthPlace.STATUS);
  }

  /** Checks that it stores the old or the new health, with the right time. */
  synchronized void check(ContractRule rule, SideViolations sideViolations) {
    String json = environment.server().get(RESOURCE, namespace, name).orElse("");
    sideViolations.check(() -> checkCapacity(json));
    VolumeHealthStatus stored = Claim.parse(json).healthIn(HealthPlace.STATUS);
    if (!stored.isHealthy() && !stored.equals(baseline)) {
      environment.observations().recordStoredHealth();
    }
    if (tolerated != null) {
      rule.require(tolerated.test(stored), () -> describeWrongState(rule, stored));
      return;
    }
    if (isInherited(stored)) {
      hasInherited = true;
      return;
    }
    if (Laws.sameKeys(stored.conditions(), truth) && !Laws.sameKeys(baseline.conditions(), truth)) {
      superseded.clear();
    } else if (superseded.stream().anyMatch(old -> Laws.sameKeys(stored.conditions(), old))) {
      return;
    }
    boolean isMixture =
        !baseline.isHealthy()
            && !stored.isHealthy()
            && !Laws.sameKeys(baseline.conditions(), truth);
    ContractRule blamed = isMixture ? ContractRule.REPORTS_REPLACE_CONDITIONS : rule;
    blamed.require(
        Laws.sameKeys(stored.conditions(), baseline.conditions())
            || Laws.sameKeys(stored.conditions(), truth),
        () -> describeWrongState(blamed, stored));
    if (!hasInherited) {
      sideViolations.check(
          () -> Laws.checkTime(baseline, stored, stepStart, environment.time().now()));
    }
  }

  private boolean isInherited(VolumeHealthStatus stored) {
    return mayInheritHealth()
        && Laws.sameKeys(stored.conditions(), inheritable)
        && !Laws.sameKeys(inheritable, truth);
  }

  private void checkCapacity(String json) {
    OTHER_FIELDS_ARE_KEPT.require(
        json.contains("\"capacity\":{\"storage\":\"" + capacity + "Gi\"}"),
        () -> "PVC " + name + " lost its status.capacity of " + capacity + "Gi");
  }

  /** A controller words the messages of a vendor API itself, and may delay new ones for minutes. */
  synchronized boolean isUpToDate(boolean withNewMessages) {
    boolean ignoresMessages =
        environment.backend().isVendorApiUsed()
            || (mayLagInMessages && !(withNewMessages && environment.time().isSimulated()));
    return ignoresMessages
        ? Laws.sameKeys(stored().conditions(), truth)
        : Laws.sameContent(stored().conditions(), truth);
  }

  /**
   * Whether this step gives no reason to write it. A healthy PVC may get one write that marks it
   * so.
   */
  synchronized boolean needsNoWrite() {
    return tolerated == null
        && !hasInherited
        && !mayLagInMessages
        && !truth.isEmpty()
        && Laws.sameKeys(baseline.conditions(), truth)
        && stored().conditions().equals(baseline.conditions());
  }

  boolean isWrittenBy(ApiRequest request) {
    return request.resource().equals(RESOURCE)
        && request.namespace().equals(namespace)
        && request.name().equals(name)
        && (request.verb().equals("update")
            || request.body().contains("healthStatus")
            || appliesStatus(request));
  }

  /** A server-side apply clears health by omitting it. */
  private static boolean appliesStatus(ApiRequest request) {
    return request.subresource().equals("status") && request.contentType().contains("apply-patch");
  }

  /** The accepted writes in this step. */
  long writes() {
    return environment
        .requestsOfStep()
        .filter(this::isWrittenBy)
        .filter(request -> request.code() == 200)
        .count();
  }

  synchronized String describeMissingWrite(ContractRule rule) {
    boolean hasNeverWritten =
        lastWrite().isEmpty() && !environment.observations().hasStoredHealth();
    return describeDifference(stored())
        + adviceOnMissingWrite(rule)
        + describeVariant(rule)
        + describeLastWrite()
        + (hasNeverWritten
            ? "\nThe controller has not tried to write it. Does it use env.driverName() and the PV's spec.csi.volumeHandle, and see all namespaces?"
            : "");
  }

  private String adviceOnMissingWrite(ContractRule rule) {
    if (rule == ContractRule.DRIVER_OUTAGES_ARE_SURVIVED
        || rule == ContractRule.API_OUTAGES_ARE_SURVIVED) {
      return ". The outage is over. Retry without a limit on attempts, cap the backoff, and do not cache the result of a failed call";
    }
    if (rule == ContractRule.FAILURES_BLOCK_NO_OTHER_VOLUME) {
      return ". After a failed call, a rejected write or an unknown status, continue with the next volume";
    }
    boolean mayBeUnlisted = reported.isEmpty() && !environment.backend().isVendorApiUsed();
    return mayBeUnlisted ? ". Lists may omit a healthy volume" : "";
  }

  private String describeVariant(ContractRule rule) {
    return switch (rule) {
      case ALL_VOLUMES_IN_USE_ARE_MONITORED -> "\n" + variant;
      case ANY_VOLUME_HANDLE_IS_SUPPORTED -> "\nIts PV has the volume handle " + handle;
      default -> "";
    };
  }

  private String describeWrongState(ContractRule rule, VolumeHealthStatus stored) {
    String advice =
        switch (rule) {
          case FAILED_RPCS_CLEAR_NOTHING, DRIVER_OUTAGES_ARE_SURVIVED ->
              ". After a failed call, even NOT_FOUND, leave the stored conditions in place, and count no absence";
          case ONE_ABSENCE_IS_NO_RECOVERY ->
              ". Clear conditions only after a second list in a row without this volume, or a Get that reports it healthy";
          case FAILED_LISTS_RESET_ABSENCES -> ". Count absences from zero after a failed list";
          case BINDINGS_ARE_MATCHED_BY_UID ->
              ". Compare the PV's spec.claimRef.uid with the PVC's metadata.uid";
          case API_OUTAGES_ARE_SURVIVED ->
              ". Compute each retry from the latest report, instead of sending an old patch again";
          default -> "";
        };
    return describeDifference(stored) + advice + describeVariant(rule) + describeLastWrite();
  }

  private String describeDifference(VolumeHealthStatus stored) {
    return "PVC %s/%s stores %s, but its volume has %s"
        .formatted(
            namespace, name, stored.conditions(), Ascii.truncate(reported.toString(), 200, "..."));
  }

  /** Empty if this step has not written it. */
  String describeLastWrite() {
    return lastWrite().map(TestClaim::describe).orElse("");
  }

  private Optional<ApiRequest> lastWrite() {
    return environment.requestsOfStep().filter(this::isWrittenBy).reduce((earlier, later) -> later);
  }

  private static String describe(ApiRequest write) {
    boolean hasDraftName =
        write.body().contains("\"conditions\"") && !write.body().contains("healthConditions");
    return "\nLast write: "
        + write
        + " "
        + Ascii.truncate(write.body(), 400, "...")
        + (write.subresource().isEmpty()
            ? "\nHealth is stored only through the subresource /status"
            : "")
        + (write.contentType().contains("strategic")
            ? "\nA strategic merge patch merges conditions by status alone. Use a JSON merge patch"
            : "")
        + (appliesStatus(write)
            ? "\nServer-side apply cannot remove a condition that another field manager has stored, even with force. Use a JSON merge patch"
            : "")
        + (hasDraftName
            ? "\nThe API server drops the KEP's field \"conditions\": it shipped as \"healthConditions\""
            : "");
  }
}
