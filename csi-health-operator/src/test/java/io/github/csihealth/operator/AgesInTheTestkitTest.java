package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.cluster.TestCluster;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@link ConditionAges} accepts the transition times of the testkit's clusters. */
class AgesInTheTestkitTest {

  @Property
  void conditionAgesTakesTheStoredTimeUnlessItIsInTheFuture(@ForAll TestCluster cluster) {
    for (TestCluster.Volume volume : cluster.volumes()) {
      Claim claim = volume.claim();
      var ages = new ConditionAges();
      ages.observe(claim, cluster.now());
      for (VolumeHealthCondition condition : claim.health().conditions()) {
        Instant stored = claim.health().lastTransitionTime();
        assertThat(ages.since(claim, condition.status()))
            .contains(stored.isAfter(cluster.now()) ? cluster.now() : stored);
      }
    }
  }

  @Test
  @ExtendWith(CsiHealthExtension.class)
  void aVolumeCanHaveFailedBeforeTheStart(InMemoryApiServer server, ManualClock clock) {
    Instant failure = clock.instant().minus(Duration.ofMinutes(10));
    var failed = new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", "");
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");
    Claim claim =
        Claim.parse(
            server.patchStatus(
                "persistentvolumeclaims",
                "shop",
                "data",
                "{\"status\": {\"healthStatus\": %s}}"
                    .formatted(new VolumeHealthStatus(List.of(failed), failure).toJson())));
    var ages = new ConditionAges();
    ages.observe(claim, clock.instant());
    assertThat(ages.since(claim, INACCESSIBLE)).contains(failure);
  }
}
