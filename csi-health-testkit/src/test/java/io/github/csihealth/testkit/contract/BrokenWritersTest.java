package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.testkit.contract.ApiRequests.MERGE_PATCH;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.WRITES_HAVE_A_PRECONDITION;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.DEFAULTS;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runOnCsiNodes;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runOnPods;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.TestOutcomes;
import io.github.csihealth.testkit.contract.FunctionContractRuns.Writer;
import io.github.csihealth.testkit.contract.PlainWriter.Bug;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/** Each bug of a pod or CSINode writer fails one test, whose message names the mistake. */
class BrokenWritersTest {

  /** Asserts that the test of this rule has failed and all others were skipped. */
  private static Throwable onlyFailureOf(TestOutcomes outcomes, ContractRule rule) {
    assertThat(outcomes.passed()).isEmpty();
    assertThat(outcomes.failures()).containsOnlyKeys(rule.name());
    return outcomes.failures().get(rule.name());
  }

  @ParameterizedTest
  @EnumSource(mode = Mode.MATCH_NONE, names = "NONE|NODE_.*")
  void eachBugOfAPodWriterFailsItsRule(Bug bug) {
    assertThat(onlyFailureOf(runOnPods(PlainWriter.with(bug)::patch, DEFAULTS), bug.rule))
        .hasMessageContaining(bug.hint)
        .hasMessageNotContaining("random history");
  }

  @ParameterizedTest
  @EnumSource(mode = Mode.MATCH_NONE, names = "NONE|POD_.*")
  void eachBugOfACsiNodeWriterFailsItsRule(Bug bug) {
    var outcomes = runOnCsiNodes(PlainWriter.with(bug)::patch, MERGE_PATCH, DEFAULTS);

    assertThat(onlyFailureOf(outcomes, bug.rule))
        .hasMessageContaining(bug.hint)
        .hasMessageNotContaining("random history");
  }

  @Test
  void aFailureShowsTheCallAndWhatIsUnusualAboutThePod() {
    var outcomes = runOnPods(PlainWriter.with(Bug.POD_SKIPS_PENDING)::patch, DEFAULTS);

    assertThat(onlyFailureOf(outcomes, REPORTS_ARE_STORED))
        .hasMessage(
            """
            REPORTS_ARE_STORED is violated (KEP-1432, Reconciliation contract): the result lacks [Degraded/Slow: m1].
              entry:  data-1
              stored: [] without a time
              report: [Degraded/Slow: m1]
              now:    2026-01-01T00:10:00.250Z
              patch:  none
              result: [] without a time
            Handle this case too: the pod is Pending, as after a failed mount.\
            """);
  }

  @Test
  void aJsonPatchWithTheDefaultContentTypeGetsAdvice() {
    var outcomes = runOnPods(PlainWriter.sendingJsonPatches()::patch, DEFAULTS);

    assertThat(onlyFailureOf(outcomes, REPORTS_ARE_STORED))
        .hasMessageContaining("override contentType");
  }

  @Test
  void aServerSideApplyCannotReplaceTheHealthOfAnotherManager() {
    // An apply has no "$patch": "delete", so a recovery is an entry with only the driver's name.
    Writer applies =
        (node, driver, report, now) ->
            mergeByName(node, driver, report, now)
                .map(patch ->
                    new HealthPatch(
                        patch.path() + "?fieldManager=mine",
                        patch.body().replace(", \"$patch\": \"delete\"", "")));

    var outcomes = runOnCsiNodes(applies, "application/apply-patch+yaml", DEFAULTS);

    assertThat(onlyFailureOf(outcomes, RECOVERY_CLEARS_CONDITIONS))
        .hasMessageContaining("Server-side apply cannot remove");
  }

  @Test
  void aRetryWithAStaleResourceVersionFails() {
    Writer correct = PlainWriter.correct()::patch;
    var firstVersion = new AtomicReference<String>();
    Writer stale =
        (pod, volume, report, now) -> {
          JsonNode object = Json.parse(pod);
          firstVersion.compareAndSet(null, Json.metadata(object, "resourceVersion"));
          object.withObject("/metadata").put("resourceVersion", firstVersion.get());
          return correct.patch(object.toString(), volume, report, now);
        };

    assertThat(onlyFailureOf(runOnPods(stale, DEFAULTS), OTHER_FIELDS_ARE_KEPT))
        .hasMessageContaining("also rejected the patch for the current object with HTTP 409");
  }

  @Test
  void aRetryWithoutAPatchIsExplained() {

    for (var outcomes :
        List.of(
            runOnPods(retryingWith(patch -> Optional.empty()), DEFAULTS),
            runOnCsiNodes(retryingWith(patch -> Optional.empty()), MERGE_PATCH, DEFAULTS))) {
      assertThat(onlyFailureOf(outcomes, OTHER_FIELDS_ARE_KEPT))
          .hasMessageContainingAll(
              "rejected your first patch", "returned no patch", "do not remember a patch")
          .hasMessageNotContaining("Put the object's metadata.resourceVersion");
    }
  }

  @Test
  void aRetryWithAWrongPatchIsExplained() {
    Writer writer = retryingWith(patch -> Optional.of(new HealthPatch(patch.path(), "{}")));

    assertThat(onlyFailureOf(runOnPods(writer, DEFAULTS), OTHER_FIELDS_ARE_KEPT))
        .hasMessageContaining("the patch of the second call")
        .hasMessageNotContaining("Put the object's metadata.resourceVersion");
  }

  /**
   * Returns a writer that is correct, except in a retry. The contract calls it again when a patch
   * is rejected because the object has changed, so a retry has a higher resource version than the
   * call before.
   */
  private static Writer retryingWith(Function<HealthPatch, Optional<HealthPatch>> retry) {
    Writer correct = PlainWriter.correct()::patch;
    var lastVersion = new AtomicLong(Long.MAX_VALUE);
    return (json, name, report, now) -> {
      long version = Long.parseLong(Json.metadata(Json.parse(json), "resourceVersion"));
      Optional<HealthPatch> patch = correct.patch(json, name, report, now);
      boolean isRetry = version > lastVersion.getAndSet(version);
      return isRetry ? patch.flatMap(retry) : patch;
    };
  }

  @Test
  void aWriterForVersion138MustKeepTheHostPhase() {
    var contract =
        new PodWriterContract() {
          @Override
          protected Optional<HealthPatch> patch(
              String json, String volume, VolumeHealthReport report, Instant now) {
            // The bug: the patch is built from a pod without that field.
            String pod = json.replace(",\"hostPhase\":\"Mounted\"", "");
            VolumeHealthStatus stored = Pod.parse(pod).volumeHealthOf(volume);
            return Optional.of(HealthReconciler.reconcile(stored, report, now, V1_38))
                .filter(next -> !next.equals(stored))
                .map(next -> HealthPatch.ofPod(pod, volume, next, V1_38));
          }

          @Override
          protected KubernetesVersion version() {
            return V1_38;
          }
        };

    assertThat(onlyFailureOf(TestOutcomes.run(contract.contract()), OTHER_FIELDS_ARE_KEPT))
        .hasMessageContaining("also have a hostPhase");
  }

  @Test
  void disablingARuleRevealsTheNextViolation() {
    Writer neverRecovers = PlainWriter.with(Bug.NEVER_RECOVERS)::patch;
    Writer alsoSkipsInlineVolumes =
        (pod, volume, report, now) ->
            neverRecovers.patch(pod, volume, report, now).filter(patch -> !hasInlineVolume(pod));

    var outcomes =
        runOnPods(alsoSkipsInlineVolumes, options -> options.disable(RECOVERY_CLEARS_CONDITIONS));

    assertThat(onlyFailureOf(outcomes, REPORTS_ARE_STORED)).hasMessageContaining("inline CSI");
  }

  private static boolean hasInlineVolume(String pod) {
    return pod.contains("\"csi\"");
  }

  /** A strategic merge patch of one driver needs no precondition to keep the other drivers. */
  private static Optional<HealthPatch> mergeByName(
      String node, String driver, HealthReport<?> report, Instant now) {
    StorageHealthStatus stored = CsiNode.parse(node).storageHealthOf(driver);
    StorageHealthStatus next =
        HealthReconciler.reconcile(stored, (StorageHealthReport) report, now);
    if (next.equals(stored)) {
      return Optional.empty();
    }
    String entry = next.toJson(driver);
    if (next.isHealthy()) {
      entry = "{\"name\": \"%s\", \"$patch\": \"delete\"}".formatted(driver);
    }
    String path = HealthPatch.ofCsiNode(node, driver, next, V1_37).path();
    return Optional.of(new HealthPatch(path, "{\"status\": {\"storageHealth\": [" + entry + "]}}"));
  }

  @Test
  void aPatchThatMergesByNameBreaksOnlyTheOptionalPrecondition() {
    String type = "application/strategic-merge-patch+json";
    assertThat(runOnCsiNodes(BrokenWritersTest::mergeByName, type, DEFAULTS).notPassed()).isEmpty();

    var outcomes =
        runOnCsiNodes(
            BrokenWritersTest::mergeByName,
            type,
            options -> options.enable(WRITES_HAVE_A_PRECONDITION));

    assertThat(onlyFailureOf(outcomes, WRITES_HAVE_A_PRECONDITION))
        .hasMessageContaining("recreated object");
  }

  @Test
  void aBugThatOnlyARandomHistoryFindsHasItsSeed() {
    Writer correct = PlainWriter.correct()::patch;
    Instant march = Instant.parse("2026-03-01T00:00:00Z"); // Only random histories get there.
    Writer neverRecoversFromMarch =
        (node, driver, report, now) ->
            correct
                .patch(node, driver, report, now)
                .filter(patch -> !report.isHealthy() || now.isBefore(march));

    var outcomes = runOnCsiNodes(neverRecoversFromMarch, MERGE_PATCH, DEFAULTS);

    assertThat(onlyFailureOf(outcomes, RECOVERY_CLEARS_CONDITIONS))
        .hasMessageContaining("-Dcsihealth.seed=");
  }
}
