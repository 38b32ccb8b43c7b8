package io.github.csihealth.testkit.cluster;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static io.github.csihealth.testkit.arbitraries.Distributions.requirePercent;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.support.TryTimeout;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.statistics.StatisticsReport;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

@AddLifecycleHook(TryTimeout.class)
class ClusterHistoryTest {

  @Property(tries = 20)
  void oneOperatorWorksAtATime(@ForAll ClusterHistory history) {
    var running = new AtomicInteger();
    history.play(
        cluster -> {
          running.incrementAndGet();
          return running::decrementAndGet;
        },
        cluster -> assertThat(running).hasValue(1));
    assertThat(running).hasValue(0);
  }

  @Property(tries = 20)
  void theOperatorWorksBeforeEachCheck(@ForAll ClusterHistory history) {
    var runs = new AtomicInteger();
    Consumer<LiveCluster> beforeTheOperatorStarts = cluster -> assertThat(runs).hasValue(0);
    history
        .after(beforeTheOperatorStarts)
        .play(
            cluster -> {
              var scheduler = cluster.clock().scheduler();
              // A minute passes after each step, so this runs before each check.
              scheduler.scheduleWithFixedDelay(runs::incrementAndGet, 60, 60, TimeUnit.SECONDS);
              return scheduler::shutdown;
            },
            cluster -> assertThat(runs.getAndSet(0)).isPositive());
  }

  @Property(tries = 5)
  void anOperatorThatHasCrashedFailsTheHistory(@ForAll ClusterHistory history) {
    Function<LiveCluster, AutoCloseable> crashing =
        cluster -> {
          var scheduler = cluster.clock().scheduler();
          scheduler.execute(() -> cluster.server().claim("shop", "dta"));
          return scheduler::shutdown;
        };
    assertThatThrownBy(() -> history.play(crashing, cluster -> {}))
        .hasMessageContainingAll("A task on the ManualClock", "dta");
  }

  @Property(tries = 200)
  @StatisticsReport(StatisticsReport.StatisticsReportMode.OFF)
  void historiesCoverEachKindOfEvent(@ForAll ClusterHistory history) {
    Set<String> seen = new HashSet<>();
    Set<String> claimUids = new HashSet<>();
    var starts = new AtomicInteger();
    history.play(
        cluster -> {
          starts.incrementAndGet();
          return () -> {};
        },
        cluster -> {
          for (Claim claim : cluster.claims()) {
            assertThat(claim.isBound()).isTrue();
            claimUids.add(claim.uid());
            if (hasHadForTenMinutes(claim, INACCESSIBLE, cluster.clock())) {
              seen.add("inaccessible");
            }
            if (hasHadForTenMinutes(claim, UNKNOWN, cluster.clock())) {
              seen.add("unknown");
            }
          }
          if (!cluster.server().isVolumeHealthEnabled()) {
            seen.add("gate disabled");
          }
        });
    requirePercent(50, "inaccessible for ten minutes", seen.contains("inaccessible"));
    requirePercent(10, "unknown for ten minutes", seen.contains("unknown"));
    requirePercent(20, "gate disabled", seen.contains("gate disabled"));
    requirePercent(20, "recreated PVC", claimUids.size() > LiveCluster.KEYS.size());
    requirePercent(20, "restart", starts.get() > 1);
  }

  private static boolean hasHadForTenMinutes(
      Claim claim, VolumeHealthStatusType status, ManualClock clock) {
    Instant since = claim.health().lastTransitionTime();
    return claim.health().conditions().stream().anyMatch(c -> c.status() == status)
        && !since.isAfter(clock.instant().minus(Duration.ofMinutes(10)));
  }

  @Example
  void aFailureShowsTheStepsThatMatterAndALineForEachClaim() {
    var listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(LazyOperator.class))
                // Otherwise jqwik prints the expected failure to the log of the build.
                .configurationParameter("jqwik.reporting.usejunitplatform", "true")
                .build(),
            listener);

    Throwable failure = listener.getSummary().getFailures().get(0).getException();
    assertThat(failure.getMessage().lines().map(String::strip))
        .containsExactly(
            "Invariant 'check' failed after the following actions: [",
            "shop/data-db-0: [Inaccessible/DiskFailure]",
            "10 min pass",
            "]",
            "final state: 2026-01-01T00:13:00Z",
            "bank/data-db-0: healthy",
            "shop/data-db-0: [Inaccessible/DiskFailure] since 2026-01-01T00:01:00Z",
            "shop/data-db-1: healthy",
            "shop/data-db-1-0: healthy",
            "the operator has done nothing");
  }

  /** A property that fails, because its operator does nothing. The test above runs it. */
  static class LazyOperator {

    @Property(seed = "1", shrinking = ShrinkingMode.FULL)
    void itActsInTime(@ForAll ClusterHistory history) {
      history.play(
          cluster -> () -> {},
          cluster -> {
            if (cluster.claims().stream()
                .anyMatch(claim -> hasHadForTenMinutes(claim, INACCESSIBLE, cluster.clock()))) {
              throw new AssertionError("the operator has done nothing");
            }
          });
    }
  }
}
