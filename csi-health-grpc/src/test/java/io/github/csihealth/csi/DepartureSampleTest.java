package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.lastLegacyPage;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.CsiMessages.legacyHealthy;
import static io.github.csihealth.csi.CsiMessages.legacyResponse;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_CONDITION;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Status;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Forty healthy volumes leave a health list together. */
class DepartureSampleTest {
  private static final List<String> VOLUMES =
      IntStream.range(10, 50).mapToObj(i -> "v" + i).toList();

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private final HealthPoller poller = HealthPoller.on(driver.channel).withAuditSize(0);

  @BeforeEach
  void listAllAndThenNone() {
    driver.scriptPages(
        lastPage(VOLUMES.stream().map(CsiMessages::healthy).toArray(VolumeHealth[]::new)));
    poll();
    driver.scriptPages(lastPage());
    driver.scriptGets(VOLUMES, CsiMessages::healthy);
  }

  private void poll(String... unhealthy) {
    poller.poll(VOLUMES, List.of(unhealthy));
  }

  @Test
  void tenCallsShowThatTheDriverHasOnlyForgottenItsRecoveries() {
    poll();
    assertThat(VOLUMES).allMatch(poller::isConfirmed);

    poll();
    assertThat(driver.gets).hasSize(10);
  }

  @Test
  void aVolumeWithStoredConditionsStillGetsItsCall() {
    poll("v49");

    assertThat(driver.gets).hasSize(11).contains("v49");
  }

  @Test
  void nothingIsConfirmedWhileTheCallsFail() {
    driver.scriptGets(VOLUMES, _ -> Status.UNAVAILABLE);
    poll();
    assertThat(VOLUMES).noneMatch(poller::isConfirmed);

    driver.scriptGets(VOLUMES.subList(10, 40), CsiMessages::healthy);
    poll();
    assertThat(VOLUMES.subList(10, 40)).allMatch(poller::isConfirmed);
  }

  @Test
  void ifOneIsNotFoundAllGetTheirCall() {
    driver.scriptGet("v10", Status.NOT_FOUND);
    poll();
    assertThat(poller.isConfirmed("v49")).isFalse();

    poll();
    assertThat(driver.gets).containsAll(VOLUMES);
  }

  @Test
  void allGetTheirCallIfTheyLeaveALegacyList() {
    driver.offer(LEGACY_CONDITION, LEGACY_LIST, LEGACY_GET);
    driver.scriptPages(lastLegacyPage());
    driver.scriptGets(VOLUMES, volume -> legacyResponse(legacyHealthy(volume)));
    poll();

    assertThat(driver.gets).hasSize(40);
  }

  @Test
  void allGetTheirCallIfAHealthyVolumeStaysInTheList() {
    driver.scriptPages(lastPage(CsiMessages.healthy("v10")));
    poll();

    assertThat(driver.gets).hasSize(39);
  }
}
