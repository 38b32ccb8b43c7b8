package io.github.csihealth.testkit.contract;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A controller for a vendor API, which is correct except for the mistakes that its bug chooses. */
final class VendorController {

  enum Mistake {
    NONE,
    IGNORES_THE_REPORT,
    KEEPS_THE_TIME,
    MOVES_THE_TIME,
    WRITES_AGAIN,
    ERROR_CLEARS,
    ABSENCE_CLEARS,
    UNKNOWN_CLEARS,
    RESTART_CLEARS
  }

  interface Bug {
    /** Chooses the mistake for a PVC whose health should go from {@code stored} to {@code next}. */
    Mistake choose(String uid, VolumeHealthStatus stored, VolumeHealthStatus next);
  }

  /** What the call of the vendor API did for one volume. */
  private enum Call {
    FAILED,
    OMITTED_IT,
    REPORTED_IT
  }

  private final ContractEnvironment env;
  private final Bug bug;
  private int polls;

  VendorController(ContractEnvironment env, Bug bug) {
    this.env = env;
    this.bug = bug;
  }

  void poll() throws Exception {
    polls++;
    Instant now = env.clock().instant();
    Map<String, List<VolumeHealthCondition>> health = Map.of();
    Call ifMissing = Call.OMITTED_IT;
    try {
      health = env.vendorHealth();
    } catch (IOException e) {
      ifMissing = Call.FAILED;
    }
    List<Claim> claims = Claim.parseList(env.server().list(TestClaim.PVC_RESOURCE).toString());
    for (var volume :
        PersistentVolume.parseList(env.server().list(TestClaim.PV_RESOURCE).toString())) {
      for (Claim claim : claims.stream().filter(volume::isBoundTo).toList()) {
        List<VolumeHealthCondition> conditions = health.get(volume.volumeHandle());
        if (conditions == null) {
          reconcile(claim, VolumeHealthReport.UNKNOWN, ifMissing, now);
        } else {
          reconcile(claim, VolumeHealthReport.of(conditions), Call.REPORTED_IT, now);
        }
      }
    }
  }

  private void reconcile(Claim claim, VolumeHealthReport report, Call call, Instant now)
      throws Exception {
    VolumeHealthStatus stored = claim.healthIn(HealthPlace.STATUS);
    VolumeHealthStatus next = HealthReconciler.reconcile(stored, report, now);
    Mistake mistake = bug.choose(claim.uid(), stored, next);
    if (clearsWrongly(mistake, report, call)) {
      write(claim, VolumeHealthStatus.ABSENT);
    } else if (mistake == Mistake.KEEPS_THE_TIME) {
      Instant oldTime = Objects.requireNonNullElse(stored.lastTransitionTime(), Instant.EPOCH);
      write(claim, new VolumeHealthStatus(next.conditions(), oldTime));
    } else if (mistake == Mistake.WRITES_AGAIN) {
      write(claim, next);
    } else if (mistake == Mistake.MOVES_THE_TIME && !next.equals(stored)) {
      write(claim, new VolumeHealthStatus(next.conditions(), now));
    } else if (mistake != Mistake.IGNORES_THE_REPORT && !next.equals(stored)) {
      write(claim, next);
    }
  }

  private boolean clearsWrongly(Mistake mistake, VolumeHealthReport report, Call call) {
    return switch (mistake) {
      case ERROR_CLEARS -> call == Call.FAILED;
      case ABSENCE_CLEARS -> call == Call.OMITTED_IT;
      case UNKNOWN_CLEARS -> call == Call.REPORTED_IT && report.isUnknown();
      case RESTART_CLEARS -> polls == 1;
      default -> false;
    };
  }

  private void write(Claim claim, VolumeHealthStatus health) throws Exception {
    var patch = HealthPatch.ofClaim(claim, health, KubernetesVersion.V1_37);
    ApiRequests.send(env, "PATCH", patch.path(), ApiRequests.MERGE_PATCH, patch.body());
  }
}
