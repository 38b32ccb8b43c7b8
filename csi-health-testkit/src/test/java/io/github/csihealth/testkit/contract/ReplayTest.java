package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.contract.ContractRule.ALL_VOLUMES_IN_USE_ARE_MONITORED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_WRITES_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.support.Eventually;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

/** In each contract, the printed seed replays a bug that only one kind of object shows. */
class ReplayTest {
  private static final long FIRST_SEED = 1;

  /** Only random histories reach this time. */
  private static final Instant LATE = Instant.parse("2026-02-20T00:00:00Z");

  /** Returns the failure, after checking that its seed gives the same one at the first attempt. */
  private static String replayed(LongFunction<String> failureFromSeed) {
    String failure = failureFromSeed.apply(FIRST_SEED);
    long seed = Long.parseLong(failure.replaceFirst("(?s).*-Dcsihealth.seed=(\\d+).*", "$1"));
    assertThat(seed).as("the first histories must pass").isGreaterThan(FIRST_SEED);
    assertThat(failureFromSeed.apply(seed)).isEqualTo(failure);
    return failure;
  }

  private static String firstFailureOf(Stream<DynamicTest> tests) {
    for (DynamicTest test : tests.toList()) {
      try {
        test.getExecutable().execute();
      } catch (TestAbortedException e) {
        // Another test has the failure.
      } catch (Throwable e) {
        return e.getMessage();
      }
    }
    throw new AssertionError("no test has failed");
  }

  /** Gives up on a ReadWriteMany PVC named b after a failed write. */
  private static final class GivesUpOnSharedPvcs extends ControllerContract {
    @Override
    protected ControllerUnderTest start(ContractEnvironment env) {
      var rest = new Rest(env.server());
      var abandoned = new HashSet<String>();
      return ControllerUnderTest.stepped(
          () -> {
            var health = env.vendorHealth();
            Instant now = env.clock().instant();
            var volumes =
                PersistentVolume.parseList(env.server().list("persistentvolumes").toString());
            for (String json : env.server().list("persistentvolumeclaims")) {
              Claim claim = Claim.parse(json);
              for (PersistentVolume volume : volumes) {
                if (!volume.isBoundTo(claim) || abandoned.contains(claim.uid())) {
                  continue;
                }
                var stored = claim.healthIn(HealthPlace.STATUS);
                var report =
                    VolumeHealthReport.of(health.getOrDefault(volume.volumeHandle(), List.of()));
                var next = HealthReconciler.reconcile(stored, report, now);
                var patch = HealthPatch.ofClaim(claim, next, V1_37);
                if (!next.equals(stored)
                    && rest.patch(patch.path(), Rest.MERGE, patch.body()).code() != 200
                    && claim.name().equals("b")
                    && json.contains("ReadWriteMany")) {
                  abandoned.add(claim.uid());
                }
              }
            }
          });
    }
  }

  private static String shrunkHistoryFrom(long seed) {
    var options = new ContractOptions().seed(seed).histories(1000).disable(ContractRule.values());
    options.enable(REPORTS_ARE_STORED, ALL_VOLUMES_IN_USE_ARE_MONITORED, FAILED_WRITES_ARE_RETRIED);
    options.timeToShrink = Eventually.NEVER;
    String failure =
        assertThrows(
                AssertionError.class,
                () -> {
                  var session = new ContractSession(new GivesUpOnSharedPvcs(), options);
                  try {
                    session.check(ALL_VOLUMES_IN_USE_ARE_MONITORED);
                    session.checkRandomHistories();
                  } finally {
                    session.close();
                  }
                })
            .getMessage();
    // What precedes this has the namespace, which counts the histories.
    return failure.substring(failure.indexOf("Shrunk history"));
  }

  @Test
  @Tag("slow")
  void aControllerThatFailsOnOneKindOfPvc() {
    assertThat(replayed(ReplayTest::shrunkHistoryFrom).lines())
        .satisfiesExactly(
            line -> assertThat(line).startsWith("Shrunk history"),
            line -> assertThat(line).contains("1. ", "PVC b", "write"),
            line -> assertThat(line).isEqualTo("The kind of PVC may matter:"),
            line -> assertThat(line).startsWith("  b: The PVC is ReadWriteMany. Its PV is "));
  }

  @Test
  void aReconcilerThatFailsOnOneKindOfStatus() {
    LongFunction<String> failure =
        seed ->
            firstFailureOf(
                new ReconcilerContract() {
                  @Override
                  protected VolumeHealthStatus reconcile(
                      VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
                    if (now.isAfter(LATE)
                        && report.isHealthy()
                        && stored.has(VolumeHealthStatusType.DATA_LOSS)) {
                      return stored;
                    }
                    return HealthReconciler.reconcile(stored, report, now);
                  }

                  @Override
                  protected void configure(ContractOptions options) {
                    options.seed(seed);
                  }
                }.contract());

    assertThat(replayed(failure)).contains("DataLoss");
  }

  /** A correct writer, except that it writes nothing late if the object has this text. */
  private static Optional<HealthPatch> skipping(
      String text, String object, String name, HealthReport<?> report, Instant now) {
    return new PlainWriter(PlainWriter.Bug.NONE, false)
        .patch(object, name, report, now)
        .filter(patch -> now.isBefore(LATE) || !object.contains(text));
  }

  @Test
  void aWriterThatFailsOnOneKindOfPod() {
    LongFunction<String> failure =
        seed ->
            firstFailureOf(
                new PodWriterContract() {
                  @Override
                  protected Optional<HealthPatch> patch(
                      String pod, String volume, VolumeHealthReport report, Instant now) {
                    return skipping("\"Job\"", pod, volume, report, now);
                  }

                  @Override
                  protected void configure(ContractOptions options) {
                    options.seed(seed).histories(1000);
                  }
                }.contract());

    assertThat(replayed(failure)).contains("Handle this case too: a Job owns the pod.");
  }

  @Test
  void aWriterThatFailsOnOneKindOfCsiNode() {
    LongFunction<String> failure =
        seed ->
            firstFailureOf(
                new CsiNodeWriterContract() {
                  @Override
                  protected Optional<HealthPatch> patch(
                      String csiNode, String driver, StorageHealthReport report, Instant now) {
                    return skipping("ip-192", csiNode, driver, report, now);
                  }

                  @Override
                  protected void configure(ContractOptions options) {
                    options.seed(seed).histories(1000);
                  }
                }.contract());

    assertThat(replayed(failure)).contains("Handle this case too: the node is ip-192");
  }
}
