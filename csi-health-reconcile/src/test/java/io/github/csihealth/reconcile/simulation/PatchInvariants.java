package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.model.HealthPlace.ANNOTATION;
import static io.github.csihealth.model.HealthPlace.STATUS;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer.AppliedPatch;

/** What must hold for each patch of a PVC, at any time in a history. */
final class PatchInvariants {
  /** A condition that the driver never reports. */
  static final VolumeHealthReport FORGED = degraded("Forged");

  private final ClaimControllerFixture fixture;

  private PatchInvariants(ClaimControllerFixture fixture) {
    this.fixture = fixture;
  }

  static void checkEachPatchOf(ClaimControllerFixture fixture) {
    fixture.api.onClaimPatch(new PatchInvariants(fixture)::check);
  }

  private void check(AppliedPatch patch) {
    assertGoesToTheStatusAndChangesOnePlace(patch);
    assertThat(patch.body().path("status").toString())
        .as("a condition that only the annotation has never enters the status")
        .doesNotContain("Forged");
    // A controller cannot know of a change that it has not seen, or foresee what a webhook does.
    String name = patch.before().name();
    if (patch.wasWatchCaughtUp() && !fixture.api.strippingWebhook().selects(name)) {
      assertLastingFaultStaysVisible(patch);
    }
  }

  private static void assertGoesToTheStatusAndChangesOnePlace(AppliedPatch patch) {
    assertThat(patch.path()).endsWith("/status");
    assertThat(patch.body().at("/metadata/uid").asText()).isEqualTo(patch.before().uid());
    assertThat(patch.body().has("status") && patch.body().path("metadata").has("annotations"))
        .as("both places in " + patch.body())
        .isFalse();
  }

  private void assertLastingFaultStaysVisible(AppliedPatch patch) {
    if (fixture.healthInSnapshot(patch.before().name()).isEmpty()) {
      return;
    }
    if (patch.before().place() == STATUS) {
      assertThat(patch.after().place()).as("health never leaves the status").isEqualTo(STATUS);
    } else if (patch.before().place() == ANNOTATION) {
      assertThat(patch.after().place()).as("the annotation goes last").isIn(STATUS, ANNOTATION);
    }
  }
}
