package io.github.csihealth.reconcile;

import static io.github.csihealth.model.HealthPlace.ANNOTATION;
import static io.github.csihealth.model.HealthPlace.STATUS;
import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.Conditions.withFailedCheck;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@link HealthReconciler#annotationPatchFor} after {@code patchFor}, as the guide shows them. */
class AnnotationPatchForTest {
  private final FakeApiServer api = new FakeApiServer();
  private Instant now = T0;

  @BeforeEach
  void createPvc() {
    api.create("data");
    api.disableGate();
  }

  private Claim claim() {
    return api.claim("data");
  }

  private void send(HealthPatch patch) {
    assertThat(patch.path()).endsWith("/shop/persistentvolumeclaims/data/status");
    var body = Response.parse(patch.body());
    assertThat(body.at("/metadata/uid").asText()).isEqualTo(claim().uid());
    assertThat(body.at("/metadata/resourceVersion").asText()).isEqualTo(claim().resourceVersion());
    api.patch("data", body);
  }

  /** Stores the report, and checks that the annotation needs no further patch. */
  private void store(VolumeHealthReport report, KubernetesVersion version) {
    HealthReconciler.patchFor(claim(), report, now, version).ifPresent(this::send);
    HealthReconciler.annotationPatchFor(claim(), report, now).ifPresent(this::send);
    now = now.plusSeconds(60);
    assertThat(HealthReconciler.annotationPatchFor(claim(), report, now)).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void withoutTheFeatureGateTheAnnotationFollowsTheRulesOfTheStatus(KubernetesVersion version) {
    store(UNRECOGNIZED, version);
    assertThat(api.addedAnnotations("data")).isEmpty();

    for (var report : List.of(LOST, LOST, UNRECOGNIZED)) {
      store(report, version);
      assertThat(claim().healthIn(ANNOTATION))
          .isEqualTo(new VolumeHealthStatus(LOST.faults(), T0.plusSeconds(60)));
    }
    store(withFailedCheck(SLOW), version);
    assertThat(claim().health().conditions()).isEqualTo(LOST.plus(SLOW).faults());
    store(SLOW, version);
    assertThat(claim().health().conditions()).isEqualTo(SLOW.faults());
    store(HEALTHY, version);
    assertThat(api.addedAnnotations("data")).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void withTheFeatureGateTheStatusReplacesTheAnnotation(KubernetesVersion version) {
    store(LOST, version);
    api.enableGate();

    for (var report : List.of(LOST, SLOW)) {
      store(report, version);
      assertThat(claim().healthIn(STATUS).conditions()).isEqualTo(report.faults());
      assertThat(api.addedAnnotations("data")).isEmpty();
    }
  }

  @Test
  void aCopiedAnnotationIsRemoved() {
    for (var report : List.of(HEALTHY, UNRECOGNIZED)) {
      store(LOST, V1_37);
      annotate(HealthAnnotation.CLAIM_UID, "original");

      store(report, V1_37);

      assertThat(api.addedAnnotations("data")).isEmpty();
    }
  }

  @Test
  void messagesAreOmittedIfTheyDoNotFit() {
    annotate("notes", "x".repeat(261_000));

    store(degraded("Slow:" + "y".repeat(1000)), V1_37);

    assertThat(claim().health().conditions()).singleElement().matches(c -> c.message().isEmpty());
  }

  private void annotate(String key, String value) {
    api.patch("data", "{'metadata': {'annotations': {'%s': '%s'}}}".formatted(key, value));
  }

  @Test
  void anErrorResponseIsNoPvc() {
    Claim error = Claim.parse("{\"kind\": \"Status\", \"code\": 409}");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthReconciler.annotationPatchFor(error, LOST, T0))
        .withMessageContaining("pass it as the API server sent it");
  }
}
