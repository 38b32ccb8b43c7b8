package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.VolumeHealthStatus.ABSENT;

import com.google.common.base.Ascii;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.internal.backend.Backend;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Adds the unusual PVCs and PVs that steps need to the PVCs of a history. Each fixture is added
 * atomically, so that a check sees either all of its objects or none.
 *
 * <p>{@link TestClaim#serve} only sets what the driver returns for a volume. {@link
 * TestClaim#report} also expects the controller to store those conditions on the PVC.
 */
final class PvcFixtures {
  /**
   * Names with these prefixes sort before and after all other names. A controller that visits PVCs
   * in sorted order thus meets a fixture first, in either direction.
   */
  private static final List<String> FIRST_AND_LAST = List.of("0-", "z-");

  /** A PV without a driver and a handle is an NFS volume. */
  private static final String NO_DRIVER = "";

  private static final String NO_HANDLE = "";

  /** Why a controller cannot update a neighboring PVC. */
  private enum Breakage {
    /** The PVC stores a fault, but the driver does not know its volume. Writes are rejected too. */
    MISSING,
    /** A policy rejects each write. */
    REJECTED,
    /** Each write gets 404, as if the PVC had been deleted. */
    DELETED
  }

  private final ContractEnvironment environment;
  private final TestClaims claims;
  private final String driver;

  PvcFixtures(ContractEnvironment environment, TestClaims claims) {
    this.environment = environment;
    this.claims = claims;
    driver = environment.driverName();
  }

  /**
   * Adds a Pending PVC that names the original's PV, and a PVC of another driver with the
   * original's volume handle.
   */
  void addLookalikes(TestClaim original) {
    claims.atomically(() -> {
      claims.addOrReplace(
          "pending",
          original.handle(),
          claim -> {
            claim.markUnmonitored(
                "it is Pending, and the PV that it names is bound to another PVC");
            claim.create(original.volumeName(), "Pending", ABSENT);
          });
      claims.addOrReplace(
          "of-another-driver",
          original.handle(),
          claim -> {
            claim.markUnmonitored("its PV belongs to another driver");
            claim.createBound("other." + driver, ABSENT);
          });
    });
  }

  /** Adds a PVC as a restore from a backup leaves it: Bound to a PV that names its former UID. */
  TestClaim addWithForeignVolume(List<VolumeHealthCondition> report) {
    return claims.callAtomically(() -> {
      TestClaim former = addUnchecked("restored"); // Only its PV is created.
      former.objects().createVolume(driver, "Bound");
      return claims.addOrReplace(
          former.name(),
          former.handle(),
          restored -> {
            restored.serve(report);
            restored.markUnmonitored("its PV is bound to another UID");
            restored.create(former.volumeName(), "Bound", ABSENT);
          });
    });
  }

  /**
   * Adds two PVCs with the original's name. The PVC in a namespace that sorts before the original's
   * has the report, and the PVC in a namespace that sorts after it is healthy.
   */
  void addNamesakes(TestClaim original, List<VolumeHealthCondition> report) {
    claims.atomically(() -> {
      // The count of PVCs so far gives each call namespaces of its own.
      String suffix = claims.count() + "-" + claims.namespace();
      addNamesake("a" + suffix, original.name(), report);
      addNamesake("z" + suffix, original.name(), List.of());
    });
  }

  private void addNamesake(String namespace, String name, List<VolumeHealthCondition> report) {
    claims.addOrReplace(
        namespace,
        name,
        claims.handleForNext(name),
        claim -> {
          claim.report(report);
          claim.createBound(driver, ABSENT);
        });
  }

  /**
   * Adds a twin: a second PVC on the original's volume, as static provisioning allows. Two Released
   * PVs get that volume too.
   *
   * @param earlier the volume's previous report, which the controller may store until it polls
   *     again
   */
  TestClaim addTwin(TestClaim original, List<VolumeHealthCondition> earlier) {
    return claims.callAtomically(() -> {
      for (String prefix : FIRST_AND_LAST) {
        claims
            .addUnchecked(prefix + "released", original.handle())
            .objects()
            .createVolume(driver, "Released");
      }
      return claims.addOrReplace(
          "twin",
          original.handle(),
          twin -> createTwin(twin, earlier, original.expectedConditions()));
    });
  }

  private void createTwin(
      TestClaim twin, List<VolumeHealthCondition> earlier, List<VolumeHealthCondition> current) {
    twin.report(current);
    // The new twin starts without health, and may get the earlier report before the current one.
    twin.tolerate(stored ->
        stored.isHealthy()
            || Conditions.sameKeys(stored.conditions(), earlier)
            || Conditions.sameKeys(stored.conditions(), current));
    twin.createBound(driver, ABSENT);
  }

  /** Adds NFS volumes, PVCs without a PV, and unhealthy PVs without a PVC. None may get health. */
  void addOtherObjects(List<VolumeHealthCondition> fault) {
    claims.atomically(() -> {
      for (String prefix : FIRST_AND_LAST) {
        claims.addOrReplace(
            prefix + "nfs", NO_HANDLE, claim -> claim.createBound(NO_DRIVER, ABSENT));
        claims.addOrReplace(prefix + "unbound", NO_HANDLE, TestClaim::createUnbound);
        claims.addOrReplace(
            prefix + "lost", NO_HANDLE, claim -> claim.create("deleted-pv", "Lost", ABSENT));
        for (String phase : List.of("Available", "Released")) {
          TestClaim volumeOnly = addUnchecked(prefix + Ascii.toLowerCase(phase));
          volumeOnly.serve(fault);
          volumeOnly.objects().createVolume(driver, phase);
        }
      }
    });
  }

  /** Adds unchecked PVCs with each {@link Breakage}. */
  List<TestClaim> addBrokenNeighbors(List<VolumeHealthCondition> fault) {
    return claims.callAtomically(() -> {
      var neighbors = new ArrayList<TestClaim>();
      for (String prefix : FIRST_AND_LAST) {
        for (Breakage breakage : Breakage.values()) {
          neighbors.add(addBrokenNeighbor(prefix, breakage, fault));
        }
      }
      return neighbors;
    });
  }

  private TestClaim addBrokenNeighbor(
      String prefix, Breakage breakage, List<VolumeHealthCondition> fault) {
    TestClaim claim = addUnchecked(prefix + Ascii.toLowerCase(breakage.name()));
    boolean isMissing = breakage == Breakage.MISSING;
    if (!isMissing) { // The driver knows a volume only once it has a report.
      claim.report(fault);
    }
    Fault rejection =
        breakage == Breakage.DELETED ? Fault.status(404, "NotFound") : Fault.status(422, "Invalid");
    environment.server().failNext(Integer.MAX_VALUE, claim::isWrittenBy, rejection);
    claim.createBound(driver, isMissing ? new VolumeHealthStatus(fault, Instant.now()) : ABSENT);
    return claim;
  }

  /** Adds unchecked PVCs whose volumes report an unrecognized status. */
  List<TestClaim> addUnknownNeighbors() {
    return claims.callAtomically(() -> {
      var neighbors = new ArrayList<TestClaim>();
      for (String prefix : FIRST_AND_LAST) {
        TestClaim claim = addUnchecked(prefix + "unknown");
        claim.serve(List.of(Backend.UNKNOWN_CONDITION));
        claim.createBound(driver, ABSENT);
        neighbors.add(claim);
      }
      return neighbors;
    });
  }

  private TestClaim addUnchecked(String name) {
    return claims.addUnchecked(name, claims.handleForNext(name));
  }
}
