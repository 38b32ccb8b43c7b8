package io.github.csihealth.reconcile.internal.heartbeat;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.fixtures.QuotedJson;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease.FilterHalf;
import io.github.csihealth.reconcile.internal.heartbeat.UncheckedVolumes.Gap;
import java.time.Instant;
import java.util.BitSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an operator reads from a heartbeat before it acts on a failure. */
class LeaseEvidenceTest {
  private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");
  private static final Claim FAILED =
      Claim.fromTree(
          QuotedJson.parse(
              """
              {'metadata': {'uid': 'uid-1', 'resourceVersion': '7'},
               'status': {'healthStatus': {'healthConditions': [{'status': 'Inaccessible', 'reason': 'X'}]}}}
              """));

  private static HeartbeatLease lease(String upToVersion, FilterHalf... marksOfTheFailedPvc) {
    var exceptions = new BitSet();
    for (FilterHalf half : marksOfTheFailedPvc) {
      IntStream.of(HeartbeatLease.filterBits(HeartbeatLease.hash(FAILED.uid()), half))
          .forEach(exceptions::set);
    }
    return new HeartbeatLease(
        "storage",
        "lease",
        "disk",
        NOW,
        upToVersion,
        exceptions,
        BackendContact.UNKNOWN,
        Optional.empty());
  }

  @Test
  void aPvcWithAFailedCheckIsCoveredButNotForAllChecks() {
    HeartbeatLease lease = lease("7", FilterHalf.FOR_FAILED_CHECKS);
    assertThat(lease.covers(FAILED)).isTrue();
    assertThat(lease.coversAllChecks(FAILED)).isFalse();
  }

  @Test
  void allChecksAreCoveredOnlyForAPvcThatIsUpToDate() {
    assertThat(lease("7").coversAllChecks(FAILED)).isTrue();
    assertThat(lease("7", FilterHalf.UNHEALTHY).coversAllChecks(FAILED)).isFalse();
  }

  @Test
  void aLeaseWithoutAVersionCoversNothing() {
    assertThat(lease("").coversNothing()).isTrue();
    assertThat(lease("1").coversNothing()).isFalse();
  }

  @Test
  void aGapBelongsToOnePvcAndEndsWithItsNextCheck() {
    assertThat(UncheckedVolumes.NONE.gapOf("uid-1")).isEmpty();

    var failing = UncheckedVolumes.NONE.afterPoll(Set.of(UncheckedVolumes.id("uid-1")), NOW);
    assertThat(failing.gapOf("uid-1")).contains(new Gap(NOW, Instant.MAX));
    assertThat(failing.gapOf("uid-2")).isEmpty();

    var checked = failing.afterPoll(Set.of(), NOW.plusSeconds(30));
    assertThat(checked.gapOf("uid-1")).contains(new Gap(NOW, NOW.plusSeconds(30)));
  }

  @ParameterizedTest
  @CsvSource({"31, true", "32, false"})
  void aListThatIsFullOfOpenGapsMayOmitOthers(int volumes, boolean listsAll) {
    Set<String> ids =
        IntStream.range(0, volumes).mapToObj(i -> UncheckedVolumes.id("uid-" + i)).collect(toSet());
    var failing = UncheckedVolumes.NONE.afterPoll(ids, NOW);

    assertThat(failing.listsAllOpenGaps()).isEqualTo(listsAll);
    assertThat(failing.afterPoll(Set.of(), NOW.plusSeconds(30)).listsAllOpenGaps()).isTrue();
  }
}
