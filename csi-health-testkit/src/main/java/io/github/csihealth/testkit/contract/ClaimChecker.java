package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;

import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks what the tracked PVCs of a history store during each step. The PVCs are checked before
 * each write, so a wrong state is caught however briefly it lasts.
 *
 * <p>The test's thread and the API server's threads use this class. Each check runs {@linkplain
 * TestClaims#atomically atomically}, so that no PVC is added or removed meanwhile. That also guards
 * {@link #rule} and {@link #pendingViolation}.
 */
final class ClaimChecker {
  private final ContractEnvironment environment;
  private final TestClaims claims;
  private final SideViolations sideViolations = new SideViolations();

  /** The rule of the current step. */
  private ContractRule rule = REPORTS_ARE_STORED;

  /** What a check on a thread of the API server has found. Each later check throws it. */
  private @Nullable Violation pendingViolation;

  ClaimChecker(ContractEnvironment environment, TestClaims claims) {
    this.environment = environment;
    this.claims = claims;
  }

  SideViolations sideViolations() {
    return sideViolations;
  }

  /**
   * Checks the previous step a last time, and arranges a check before each write of the new step.
   */
  void beginStep(ContractRule stepRule) {
    claims.atomically(() -> {
      check();
      rule = stepRule;
      environment.beginStep();
      claims.tracked().forEach(TestClaim::beginStep);
      environment.runBefore(request -> !request.method().equals("GET"), this::checkOnServerThread);
    });
  }

  /** Throws if a PVC stores conditions that it must not have, or did so before an earlier write. */
  void check() {
    claims.atomically(() -> {
      if (pendingViolation != null) {
        throw pendingViolation;
      }
      claims.tracked().forEach(claim -> claim.check(rule, sideViolations));
    });
  }

  private void checkOnServerThread() {
    claims.atomically(() -> {
      try {
        check();
      } catch (Violation e) {
        pendingViolation = e;
      }
    });
  }

  /** Checks all PVCs, and returns one that does not store the expected conditions yet. */
  Optional<TestClaim> checkAndFindOutdatedConditions() {
    return checkAndFindOutdated(TestClaim::storesExpectedConditions);
  }

  /** Like {@link #checkAndFindOutdatedConditions}, but a change of only messages counts too. */
  Optional<TestClaim> checkAndFindOutdatedMessages() {
    return checkAndFindOutdated(TestClaim::storesLatestMessages);
  }

  private Optional<TestClaim> checkAndFindOutdated(Predicate<TestClaim> isUpToDate) {
    return claims.callAtomically(() -> {
      check();
      return claims.tracked().stream().filter(isUpToDate.negate()).findFirst();
    });
  }

  /**
   * Prepares for listings that omit unhealthy volumes. A controller for a vendor API may store the
   * absence itself as a fault, so with such a controller, the PVC of each unhealthy volume may
   * store any fault for the rest of the step.
   */
  void tolerateAbsenceAsFault() {
    if (environment.backend().isVendorApiUsed()) {
      claims.atomically(() -> claims.tracked().forEach(ClaimChecker::tolerateAnyFaultIfUnhealthy));
    }
  }

  private static void tolerateAnyFaultIfUnhealthy(TestClaim claim) {
    if (!claim.expectedConditions().isEmpty()) {
      claim.tolerate(stored -> !stored.isHealthy());
    }
  }
}
