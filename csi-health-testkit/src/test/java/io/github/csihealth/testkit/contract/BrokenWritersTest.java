package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.WRITES_HAVE_A_PRECONDITION;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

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
import io.github.csihealth.testkit.contract.PlainWriter.Bug;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;
import org.opentest4j.TestAbortedException;

/** Each bug of a pod or CSINode writer fails one test, whose message names the mistake. */
class BrokenWritersTest {
  private interface Writer {
    Optional<HealthPatch> patch(String json, String name, HealthReport<?> report, Instant now);
  }

  private static Stream<DynamicTest> onPods(Writer writer, Consumer<ContractOptions> settings) {
    return new PodWriterContract() {
      @Override
      protected Optional<HealthPatch> patch(
          String pod, String volume, VolumeHealthReport report, Instant now) {
        return writer.patch(pod, volume, report, now);
      }

      @Override
      protected void configure(ContractOptions options) {
        settings.accept(options.seed(1));
      }
    }.contract();
  }

  private static Stream<DynamicTest> onCsiNodes(
      Writer writer, String type, Consumer<ContractOptions> settings) {
    return new CsiNodeWriterContract() {
      @Override
      protected Optional<HealthPatch> patch(
          String csiNode, String driver, StorageHealthReport report, Instant now) {
        return writer.patch(csiNode, driver, report, now);
      }

      @Override
      protected String contentType(HealthPatch patch) {
        return type;
      }

      @Override
      protected void configure(ContractOptions options) {
        settings.accept(options.seed(1));
      }
    }.contract();
  }

  /** Runs the tests as JUnit does. One must fail, and all others must be skipped. */
  private static Throwable onlyFailureOf(Stream<DynamicTest> tests, ContractRule rule) {
    var failures = new LinkedHashMap<String, Throwable>();
    for (DynamicTest test : tests.toList()) {
      Throwable thrown = catchThrowable(test.getExecutable()::execute);
      assertThat(thrown).as(test.getDisplayName()).isNotNull();
      if (!(thrown instanceof TestAbortedException)) {
        failures.put(test.getDisplayName(), thrown);
      }
    }
    assertThat(failures).containsOnlyKeys(rule.name());
    return failures.values().iterator().next();
  }

  @ParameterizedTest
  @EnumSource(mode = Mode.MATCH_NONE, names = "NONE|NODE_.*")
  void eachBugOfAPodWriterFailsItsRule(Bug bug) {
    assertThat(onlyFailureOf(onPods(new PlainWriter(bug, false)::patch, options -> {}), bug.rule))
        .hasMessageContaining(bug.hint)
        .hasMessageNotContaining("random history");
  }

  @ParameterizedTest
  @EnumSource(mode = Mode.MATCH_NONE, names = "NONE|POD_.*")
  void eachBugOfACsiNodeWriterFailsItsRule(Bug bug) {
    var tests =
        onCsiNodes(
            new PlainWriter(bug, false)::patch, "application/merge-patch+json", options -> {});

    assertThat(onlyFailureOf(tests, bug.rule))
        .hasMessageContaining(bug.hint)
        .hasMessageNotContaining("random history");
  }

  @Test
  void aFailureShowsTheCallAndWhatIsUnusualAboutThePod() {
    var tests = onPods(new PlainWriter(Bug.POD_SKIPS_PENDING, false)::patch, options -> {});

    assertThat(onlyFailureOf(tests, REPORTS_ARE_STORED))
        .hasMessage(
            """
            REPORTS_ARE_STORED is violated (KEP-1432, Reconciliation contract): the result lacks [Degraded/Slow: m1].
              entry:  data-1
              stored: [] without a time
              report: [Degraded/Slow: m1]
              now:    2026-01-01T00:10:00.250Z
              patch:  none
              result: [] without a time
            Handle this case too: the pod is Pending, as after a failed mount.""");
  }

  @Test
  void aJsonPatchWithTheDefaultContentTypeGetsAdvice() {
    var tests = onPods(new PlainWriter(Bug.NONE, true)::patch, options -> {});

    assertThat(onlyFailureOf(tests, REPORTS_ARE_STORED))
        .hasMessageContaining("override contentType");
  }

  @Test
  void aServerSideApplyCannotReplaceTheHealthOfAnotherManager() {
    Writer applies =
        (node, driver, report, now) ->
            mergeByName(node, driver, report, now)
                .map(
                    patch ->
                        new HealthPatch(
                            patch.path() + "?fieldManager=mine",
                            patch.body().replace(", \"$patch\": \"delete\"", "")));

    var tests = onCsiNodes(applies, "application/apply-patch+yaml", options -> {});

    assertThat(onlyFailureOf(tests, RECOVERY_CLEARS_CONDITIONS))
        .hasMessageContaining("Server-side apply cannot remove");
  }

  @Test
  void aRetryWithAStaleResourceVersionFails() {
    Writer correct = new PlainWriter(Bug.NONE, false)::patch;
    var firstVersion = new AtomicReference<String>();
    Writer stale =
        (pod, volume, report, now) -> {
          JsonNode object = Json.parse(pod);
          firstVersion.compareAndSet(null, Json.metadata(object, "resourceVersion"));
          objectAt(object, "/metadata").put("resourceVersion", firstVersion.get());
          return correct.patch(object.toString(), volume, report, now);
        };

    assertThat(onlyFailureOf(onPods(stale, options -> {}), OTHER_FIELDS_ARE_KEPT))
        .hasMessageContaining("also rejected the patch for the current object with HTTP 409");
  }

  @Test
  void aRetryWithoutAPatchIsExplained() {
    String type = "application/merge-patch+json";
    for (var tests :
        List.of(
            onPods(retryingWith(patch -> Optional.empty()), options -> {}),
            onCsiNodes(retryingWith(patch -> Optional.empty()), type, options -> {}))) {
      assertThat(onlyFailureOf(tests, OTHER_FIELDS_ARE_KEPT))
          .hasMessageContainingAll(
              "rejected your first patch", "returned no patch", "do not remember a patch")
          .hasMessageNotContaining("Put the object's metadata.resourceVersion");
    }
  }

  @Test
  void aRetryWithAWrongPatchIsExplained() {
    Writer writer = retryingWith(patch -> Optional.of(new HealthPatch(patch.path(), "{}")));

    assertThat(onlyFailureOf(onPods(writer, options -> {}), OTHER_FIELDS_ARE_KEPT))
        .hasMessageContaining("the patch of the second call")
        .hasMessageNotContaining("Put the object's metadata.resourceVersion");
  }

  /**
   * Returns a writer that is correct, except for an object that has changed since the last call.
   */
  private static Writer retryingWith(Function<HealthPatch, Optional<HealthPatch>> retry) {
    Writer correct = new PlainWriter(Bug.NONE, false)::patch;
    var lastVersion = new AtomicLong(Long.MAX_VALUE);
    return (json, name, report, now) -> {
      long version = Long.parseLong(Json.metadata(Json.parse(json), "resourceVersion"));
      Optional<HealthPatch> patch = correct.patch(json, name, report, now);
      if (version > lastVersion.getAndSet(version)) {
        return patch.flatMap(retry);
      }
      return patch;
    };
  }

  @Test
  void aWriterForVersion138MustKeepTheHostPhase() {
    var contract =
        new PodWriterContract() {
          @Override
          protected Optional<HealthPatch> patch(
              String json, String volume, VolumeHealthReport report, Instant now) {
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

    assertThat(onlyFailureOf(contract.contract(), OTHER_FIELDS_ARE_KEPT))
        .hasMessageContaining("also have a hostPhase");
  }

  @Test
  void disablingARuleRevealsTheNextViolation() {
    Writer neverRecovers = new PlainWriter(Bug.NEVER_RECOVERS, false)::patch;
    Writer alsoSkipsInlineVolumes =
        (pod, volume, report, now) ->
            neverRecovers.patch(pod, volume, report, now).filter(patch -> !pod.contains("\"csi\""));

    var tests =
        onPods(alsoSkipsInlineVolumes, options -> options.disable(RECOVERY_CLEARS_CONDITIONS));

    assertThat(onlyFailureOf(tests, REPORTS_ARE_STORED)).hasMessageContaining("inline CSI");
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
  void aPatchThatMergesByNameBreaksOnlyTheOptionalPrecondition() throws Throwable {
    String type = "application/strategic-merge-patch+json";
    for (DynamicTest test :
        onCsiNodes(BrokenWritersTest::mergeByName, type, options -> {}).toList()) {
      test.getExecutable().execute();
    }

    var tests =
        onCsiNodes(
            BrokenWritersTest::mergeByName,
            type,
            options -> options.enable(WRITES_HAVE_A_PRECONDITION));

    assertThat(onlyFailureOf(tests, WRITES_HAVE_A_PRECONDITION))
        .hasMessageContaining("recreated object");
  }

  @Test
  void aBugThatOnlyARandomHistoryFindsHasItsSeed() {
    Writer correct = new PlainWriter(Bug.NONE, false)::patch;
    Writer stopsInMarch =
        (node, driver, report, now) ->
            correct
                .patch(node, driver, report, now)
                .filter(
                    patch ->
                        !report.isHealthy() || now.isBefore(Instant.parse("2026-03-01T00:00:00Z")));

    var tests = onCsiNodes(stopsInMarch, "application/merge-patch+json", options -> {});

    assertThat(onlyFailureOf(tests, RECOVERY_CLEARS_CONDITIONS))
        .hasMessageContaining("-Dcsihealth.seed=");
  }
}
