package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.StepContext.POLLS_TO_MAKE_A_MISTAKE;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.internal.backend.Backend;
import io.github.csihealth.testkit.internal.history.History;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The steps with unusual reports, or with health that is already stored.
 *
 * <p>{@link TestClaim#serve} only sets what the driver returns for a volume. {@link
 * TestClaim#report} also expects the controller to store those conditions.
 */
final class ReportSteps {
  /** The most conditions that the API server accepts. */
  private static final int MAX_CONDITIONS = 16;

  /**
   * A message of 400 characters but 1,200 bytes in UTF-8. The API server's limit is 1,024 bytes.
   */
  private static final String TOO_LONG_MESSAGE = "€".repeat(400);

  /** The driver serves this condition with an enum value that CSI has not defined yet. */
  private static final VolumeHealthCondition WITH_UNDEFINED_STATUS = Backend.UNKNOWN_CONDITION;

  /** The driver serves this condition with the enum value 0, which in protobuf means unset. */
  private static final VolumeHealthCondition WITH_UNSET_STATUS =
      new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "NotSet", "");

  /** The messages change with each of this many polls. */
  private static final int CHATTER_POLLS = 8;

  /** The most writes for those messages that still count as rate-limited. */
  private static final int MAX_CHATTER_WRITES = 3;

  private final StepContext context;

  ReportSteps(StepContext context) {
    this.context = context;
  }

  /**
   * Recreates the PVC with health that its volume still has. The driver reports the conditions in
   * their stored order, because another order is the subject of its own rule.
   */
  void recreateWithStoredHealth() {
    VolumeHealthStatus stored = storedAnHourAgo();
    context.claims().recreate(context.step().pvc(), stored.conditions(), stored);
  }

  /** Recreates the PVC with stored conditions, on a volume that is healthy. */
  void recreateWithOutdatedHealth() {
    context.claims().recreate(context.step().pvc(), List.of(), storedAnHourAgo());
  }

  /** Serves only an unrecognized status for a while, which must not clear a stored fault. */
  void reportUnknown() throws Exception {
    boolean wasHealthy = context.getOrCreateClaim().expectedConditions().isEmpty();
    // A healthy PVC may store anything meanwhile. An unhealthy PVC may store anything but healthy.
    context.getOrCreateClaim().tolerate(stored -> wasHealthy || !stored.isHealthy());
    for (var unknown : List.of(WITH_UNDEFINED_STATUS, WITH_UNSET_STATUS)) {
      context.getOrCreateClaim().serve(List.of(unknown));
      context.runPolls(POLLS_TO_MAKE_A_MISTAKE);
      context.checker().check();
    }
    serveExpectedConditions();
  }

  /** Serves an unrecognized status beside the step's conditions, which must still be stored. */
  void reportMixed() throws Exception {
    List<VolumeHealthCondition> known = context.step().report();
    Predicate<VolumeHealthStatus> hasAllKnown =
        stored -> Conditions.keys(stored.conditions()).containsAll(Conditions.keys(known));
    serveUntil(
        Stream.concat(Stream.of(WITH_UNDEFINED_STATUS), known.stream()).toList(), hasAllKnown);
    context.reportConditions();
  }

  /**
   * Serves a fault with an invalid reason, a long message and a duplicate, among too many
   * conditions. The fault's status must still be stored.
   */
  void reportInvalid() throws Exception {
    var invalid =
        new VolumeHealthCondition(
            VolumeHealthStatusType.INACCESSIBLE, "path-down", TOO_LONG_MESSAGE);
    var report = new ArrayList<>(List.of(invalid, invalid));
    for (int i = 0; i < MAX_CONDITIONS; i++) {
      report.add(new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow" + i, ""));
    }
    serveUntil(report, stored -> stored.has(invalid.status()));
    serveExpectedConditions();
  }

  void changeMessagesWithEachPoll() throws Exception {
    TestClaim claim = context.getOrCreateClaim();
    for (int i = 0; i < CHATTER_POLLS; i++) {
      claim.report(History.withMessage(claim.expectedConditions(), i + " retries"));
      context.runPolls(1);
    }
    if (claim.writes() > MAX_CHATTER_WRITES) {
      throw new Violation(
          context.rule(), claim.writes() + " writes for " + CHATTER_POLLS + " messages");
    }
  }

  private VolumeHealthStatus storedAnHourAgo() {
    return new VolumeHealthStatus(
        context.step().report(), Instant.now().minus(Duration.ofHours(1)));
  }

  /**
   * Serves a report, allows any stored health meanwhile, and throws unless the wanted health
   * arrives.
   */
  private void serveUntil(List<VolumeHealthCondition> report, Predicate<VolumeHealthStatus> wanted)
      throws Exception {
    context.getOrCreateClaim().tolerate(stored -> true);
    context.getOrCreateClaim().serve(report);
    if (!context.await(() -> wanted.test(context.getOrCreateClaim().stored()))) {
      throw context.convergence().missingWrite(context.rule(), context.getOrCreateClaim());
    }
  }

  private void serveExpectedConditions() {
    TestClaim claim = context.getOrCreateClaim();
    claim.serve(claim.expectedConditions());
  }
}
