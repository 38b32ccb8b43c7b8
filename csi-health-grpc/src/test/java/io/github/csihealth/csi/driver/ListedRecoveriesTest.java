package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.ArrayFixture.PARTLY_UNKNOWN;
import static io.github.csihealth.csi.driver.ArrayFixture.SLOW;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.HealthPoller;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A list proves the recovery of a volume that it has recently had with a fault. */
class ListedRecoveriesTest {
  @AutoClose private final ArrayFixture array = new ArrayFixture();

  private void listAFault() {
    array.create("a", "b");
    array.disks.put("a", SLOW);
    array.serve(array.service());
    assertThat(array.list()).isEqualTo(Map.of("a", "Slow"));
  }

  @Test
  void aVolumeRecoversWhileItsOwnCallIsThrottled() {
    listAFault();
    array.failLookups(Status.RESOURCE_EXHAUSTED, id -> true);
    array.disks.put("a", HEALTHY);

    for (int caller = 0; caller < 2; caller++) {
      assertThat(HealthPoller.on(array.driver.channel).poll(List.of("a"), List.of("a")))
          .isEqualTo(Map.of("a", HEALTHY));
    }
    assertThat(array.lookups).isEmpty();
  }

  @Test
  void aRecoveryIsListedForFifteenMinutesFromTheFirstListWithoutTheFault() {
    listAFault();
    array.advance(Duration.ofHours(2));
    array.disks.put("a", HEALTHY);
    assertThat(array.list()).isEqualTo(Map.of("a", ""));

    array.advance(Duration.ofMinutes(15).minusNanos(1));
    assertThat(array.list()).isEqualTo(Map.of("a", ""));
    assertThat(array.listNext()).isEmpty();
  }

  @Test
  void theRecoveriesOfAPoolLeaveTheListTenAtATime() {
    array.create(25);
    array.disks.replaceAll((id, report) -> SLOW);
    array.serve(array.service());
    array.list();
    array.create(25);
    assertThat(array.list()).hasSize(25);

    array.advance(Duration.ofMinutes(15));
    assertThat(array.list()).hasSize(15);
    assertThat(array.list()).hasSize(5);
    assertThat(array.list()).isEmpty();
  }

  @Test
  void aFailedCheckDoesNotReviveAFaultWhoseRecoveryWasListed() {
    listAFault();
    array.get("a");
    array.disks.put("a", HEALTHY);
    array.listNext();

    array.disks.put("a", PARTLY_UNKNOWN);
    assertThat(array.get("a")).isEqualTo("Full HealthUnknown");
  }

  @Test
  void aScanDoesNotClearAFaultThatALookupFindsMeanwhile() {
    listAFault();
    array.inventory =
        () -> {
          array.ticker.advance(Duration.ofSeconds(1));
          array.get("a");
          return Map.of("a", HEALTHY);
        };

    assertThat(array.list()).isEmpty();
  }

  @Test
  void anOmissionOrAFailedCheckIsNoRecovery() {
    listAFault();
    array.disks.put("a", UNKNOWN);
    assertThat(array.list()).isEqualTo(Map.of("a", "Slow LastKnownHealth HealthUnknown"));
    array.disks.remove("a");
    assertThat(array.list()).isEmpty();
    array.disks.put("a", HEALTHY);
    assertThat(array.list()).isEqualTo(Map.of("a", ""));
  }

  @Test
  void aVolumeThatWasOnlyUnknownIsListedAsRecoveredToo() {
    listAFault();
    array.disks.put("b", UNKNOWN);
    array.list();
    array.disks.put("b", HEALTHY);
    assertThat(array.list()).isEqualTo(Map.of("a", "Slow", "b", ""));
  }

  @Test
  void aLostPageCostsNoCallsOnceTheListIsCompleteAgain() {
    array.create(1000);
    array.serve(array.serviceWithRecords());
    var poller = HealthPoller.on(array.driver.channel).withAuditSize(0);
    array.inventory = () -> Map.of("v0000", HEALTHY);
    poller.poll(array.created, List.of());

    array.inventory = () -> array.disks;
    array.lookups.clear();
    poller.poll(array.created, List.of());

    assertThat(array.created).allMatch(poller::isConfirmed);
    assertThat(array.lookups).isEmpty();
  }

  @Test
  void anEarlierRecoveryDoesNotClearAFaultThatOnlyALookupFinds() {
    listAFault();
    array.inventory = () -> Map.of("a", HEALTHY);
    assertThat(array.list()).isEqualTo(Map.of("a", ""));

    assertThat(array.get("a")).isEqualTo("Slow");
    assertThat(array.list()).isEmpty();
  }
}
