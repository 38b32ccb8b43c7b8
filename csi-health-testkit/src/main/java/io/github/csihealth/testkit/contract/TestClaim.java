package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;
import static java.net.HttpURLConnection.HTTP_OK;

import com.google.common.base.Ascii;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.internal.outage.PvcRequests;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A PVC of a history. It sets what the driver reports for its volume, and checks what the
 * controller stores. {@link ClaimObjects} are its objects on the API server, and {@link
 * ExpectedHealth} decides which stored health is allowed.
 *
 * <p>The test's thread uses it, and so do the API server's threads, before they handle a write.
 */
final class TestClaim {
  static final String PVC_RESOURCE = "persistentvolumeclaims";
  static final String PV_RESOURCE = "persistentvolumes";

  private static final int MAX_REPORT_LENGTH = 200;

  private final ContractEnvironment environment;
  private final ClaimObjects objects;
  private final ExpectedHealth expected;

  /** What the driver reports. It differs from the expected conditions only after {@link #serve}. */
  private List<VolumeHealthCondition> served = List.of();

  /** Why the PVC must not get the health of its volume handle; null if it must. */
  private @Nullable String whyUnmonitored;

  private int capacityInGi = 1;

  TestClaim(ContractEnvironment environment, ClaimObjects objects) {
    this.environment = environment;
    this.objects = objects;
    expected = new ExpectedHealth(environment.time());
  }

  ClaimObjects objects() {
    return objects;
  }

  String name() {
    return objects.name();
  }

  String handle() {
    return objects.handle();
  }

  String volumeName() {
    return objects.volumeName();
  }

  /** Creates the PV and the PVC, bound to each other. */
  void createBound(String driver, VolumeHealthStatus health) {
    objects.createVolume(driver, "Bound");
    create(volumeName(), "Bound", health);
    objects.beginTerminationOfVariant();
  }

  /** Creates only the PVC, as Pending and without a volume name. */
  void createUnbound() {
    create(/* volumeName= */ "", "Pending", VolumeHealthStatus.ABSENT);
  }

  /** Creates only the PVC. */
  synchronized void create(String volumeName, String phase, VolumeHealthStatus health) {
    expected.setBaseline(health);
    objects.createClaim(volumeName, phase, health);
  }

  synchronized void resize() {
    capacityInGi++;
    objects.setCapacity(capacityInGi);
  }

  /** Removes the stored health, and allows any health for the rest of the step. */
  void eraseHealth() {
    tolerate(stored -> true);
    objects.eraseHealth();
  }

  synchronized List<VolumeHealthCondition> expectedConditions() {
    return expected.conditions();
  }

  /** Makes the driver report these conditions, and expects the controller to store them. */
  synchronized void report(List<VolumeHealthCondition> conditions) {
    expected.expect(conditions);
    serve(conditions);
  }

  /** Like {@link #report}, although an earlier report of this step may not be stored yet. */
  synchronized void supersede(List<VolumeHealthCondition> conditions) {
    expected.supersede(conditions);
    serve(conditions);
  }

  /** Makes the driver report these conditions, without changing what the PVC must store. */
  synchronized void serve(List<VolumeHealthCondition> conditions) {
    served = conditions;
    environment.backend().setHealth(handle(), conditions);
  }

  /** Sets the reason that a failure gives if this PVC stores the health of its volume handle. */
  synchronized void markUnmonitored(String reason) {
    whyUnmonitored = reason;
  }

  /** See {@link ExpectedHealth#tolerate}. */
  synchronized void tolerate(Predicate<VolumeHealthStatus> states) {
    expected.tolerate(states);
  }

  /** See {@link ExpectedHealth#setInheritable}. */
  synchronized void setInheritable(List<VolumeHealthCondition> conditions) {
    expected.setInheritable(conditions);
  }

  synchronized void forbidInheritedHealth() {
    expected.forbidInheritedHealth();
  }

  synchronized boolean mayInheritHealth() {
    return expected.mayInheritHealth();
  }

  synchronized void beginStep() {
    expected.beginStep(stored());
  }

  VolumeHealthStatus stored() {
    return environment.server().claim(objects.namespace(), name()).healthIn(HealthPlace.STATUS);
  }

  /**
   * Throws if the PVC stores conditions that it must not have. A wrong time or a lost capacity is
   * added to the side violations.
   */
  synchronized void check(ContractRule rule, SideViolations sideViolations) {
    String json = environment.server().get(PVC_RESOURCE, objects.namespace(), name()).orElse("");
    sideViolations.check(() -> checkCapacity(json));
    VolumeHealthStatus stored = Claim.parse(json).healthIn(HealthPlace.STATUS);
    if (!stored.isHealthy() && !expected.isBaseline(stored)) {
      environment.observations().recordStoredHealth();
    }
    Optional<ContractRule> broken = expected.observe(stored, rule, sideViolations);
    if (broken.isPresent()) {
      throw new Violation(broken.get(), describeWrongState(broken.get(), stored));
    }
  }

  private void checkCapacity(String json) {
    OTHER_FIELDS_ARE_KEPT.require(
        json.contains("\"capacity\":{\"storage\":\"" + capacityInGi + "Gi\"}"),
        () -> "PVC " + name() + " lost its status.capacity of " + capacityInGi + "Gi");
  }

  /** Whether the PVC stores the expected conditions. A change of only messages may be pending. */
  synchronized boolean storesExpectedConditions() {
    return expected.mayLagInMessages() ? storesKeys() : storesKeysAndMessages();
  }

  /**
   * Like {@link #storesExpectedConditions}, but a change of only messages must be stored too. A
   * controller may delay that write for minutes, so it is required only in simulated time.
   */
  synchronized boolean storesLatestMessages() {
    return environment.time().isSimulated() ? storesKeysAndMessages() : storesExpectedConditions();
  }

  private boolean storesKeys() {
    return Conditions.sameKeys(stored().conditions(), expected.conditions());
  }

  private boolean storesKeysAndMessages() {
    if (environment.backend().isVendorApiUsed()) {
      return storesKeys(); // A controller for a vendor API words the messages itself.
    }
    return Conditions.sameContent(stored().conditions(), expected.conditions());
  }

  synchronized boolean needsNoWrite() {
    return expected.needsNoWrite(this::stored);
  }

  /** Whether the request may change the health of this PVC. */
  boolean isWrittenBy(ApiRequest request) {
    boolean isForThisPvc =
        request.resource().equals(PVC_RESOURCE)
            && request.namespace().equals(objects.namespace())
            && request.name().equals(name());
    if (!isForThisPvc) {
      return false;
    }
    // An update or a server-side apply can clear health by omitting it.
    return request.verb().equals("update")
        || request.body().contains("healthStatus")
        || PvcRequests.appliesStatus(request);
  }

  /** Returns the number of accepted writes in this step. */
  long writes() {
    return writesOfStep().filter(request -> request.code() == HTTP_OK).count();
  }

  private Optional<ApiRequest> lastWrite() {
    return writesOfStep().reduce((earlier, later) -> later);
  }

  private Stream<ApiRequest> writesOfStep() {
    return environment.requestsOfStep().filter(this::isWrittenBy);
  }

  synchronized String describeMissingWrite(ContractRule rule) {
    boolean hasNeverWritten =
        lastWrite().isEmpty() && !environment.observations().hasStoredHealth();
    boolean mayBeUnlisted = served.isEmpty() && !environment.backend().isVendorApiUsed();
    return describeDifference(stored())
        + FailureAdvice.onMissingWrite(rule, mayBeUnlisted)
        + FailureAdvice.onVariant(rule, objects.variant(), handle())
        + describeLastWrite()
        + (hasNeverWritten ? FailureAdvice.onFirstWrite() : "");
  }

  private String describeWrongState(ContractRule rule, VolumeHealthStatus stored) {
    return describeDifference(stored)
        + FailureAdvice.onWrongState(rule)
        + FailureAdvice.onVariant(rule, objects.variant(), handle())
        + describeLastWrite();
  }

  private String describeDifference(VolumeHealthStatus stored) {
    if (whyUnmonitored != null) {
      return "PVC %s/%s stores %s, but must have no conditions, because %s"
          .formatted(objects.namespace(), name(), stored.conditions(), whyUnmonitored);
    }
    // An unrecognized status has a made-up text, so print it as Unknown.
    List<VolumeHealthCondition> printed =
        served.stream()
            .map(each -> new VolumeHealthCondition(each.status(), each.reason(), each.message()))
            .toList();
    String report = Ascii.truncate(printed.toString(), MAX_REPORT_LENGTH, "...");
    return "PVC %s/%s stores %s, but its volume has %s"
        .formatted(objects.namespace(), name(), stored.conditions(), report);
  }

  /** Returns an empty string if the PVC was not written in this step. */
  String describeLastWrite() {
    return lastWrite().map(FailureAdvice::onLastWrite).orElse("");
  }
}
