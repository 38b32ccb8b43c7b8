package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.DeletionFixture.LONGEST_BACKOFF;
import static io.github.csihealth.csi.DeletionFixture.MANY_POLLS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A health list omits healthy and deleted volumes alike. So the poller of a central controller
 * audits them: each poll calls a sample of up to 32 unlisted volumes. The samples go through the
 * volumes in alphabetical order, and wrap around.
 *
 * <p>A sample has only one volume until a call has returned health or {@code NOT_FOUND}, and again
 * after a poll in which no call has. If the call for such a single volume fails too, the next 60
 * polls skip the audit.
 *
 * <p>A volume that is not found gets further calls, in addition to the samples. It is missing after
 * two {@code NOT_FOUND} responses, unless they look like an outage, in which no volume is found.
 */
@Timeout(600)
class AuditTest {
  private static final List<String> VOLUMES = List.of("v1", "v2");

  private static final int SAMPLE_SIZE = 32;

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private final DeletionFixture fixture = new DeletionFixture(driver);

  @Test
  void unlistedVolumesAreAuditedInTurn() {
    fixture.restartAsCentralWithEmptyList();
    List<String> volumes = IntStream.range(100, 200).mapToObj(i -> "v" + i).toList();
    driver.scriptGets(volumes, CsiMessages::healthy);
    fixture.bind(volumes);
    fixture.pollTimes(1); // Audits only v100, because calls are not yet known to work.

    driver.scriptGet("v100", Status.NOT_FOUND);
    // The fourth sample reaches the last of the other 99 volumes, and wraps around to v100.
    for (int i = 0; i < 4; i++) {
      assertThat(fixture.poller().poll(volumes, /* unhealthy= */ List.of())).isEmpty();
    }
    assertThat(driver.gets).hasSize(1 + 4 * SAMPLE_SIZE).containsAll(volumes);
    assertThat(volumes)
        .filteredOn(volume -> !fixture.poller().isConfirmed(volume))
        .containsExactly("v100");
    assertThat(fixture.missingAfterPolls(1))
        .as("after its second NOT_FOUND")
        .containsExactly("v100");

    driver.scriptGet("v100", healthy("v100"));
    fixture.pollTimes(1); // Skips v100, which backs off after two failed calls.
    assertThat(fixture.missingAfterPolls(1)).isEmpty();
    // A sample does not report the volumes that it finds healthy. v100 is reported because it had
    // a call of its own, outside the samples.
    assertThat(fixture.reported()).containsExactly("v100");
  }

  @Test
  void listedAndUnhealthyVolumesTakeNoTurnInTheAudit() {
    // After a poll whose call succeeds, samples have their full size.
    fixture.restartAsCentralAndPollThreeHealthyVolumes(/* canList= */ true);
    List<String> volumes = IntStream.range(200, 240).mapToObj(i -> "v" + i).toList();
    driver.scriptGets(volumes, CsiMessages::healthy);
    driver.scriptPages(lastPage(degraded("v200", "A")));
    driver.gets.clear();

    fixture.poller().poll(volumes, /* unhealthy= */ List.of("v201"));

    // The unhealthy v201 is called in addition to a whole sample.
    assertThat(driver.gets).hasSize(SAMPLE_SIZE + 1).contains("v201").doesNotContain("v200");
  }

  @Test
  void aFaultThatTheListOmitsIsReportedAndLeavesUnlistedVolumesUnconfirmed() {
    fixture.restartPoller(/* isCentral= */ true);
    driver.scriptGet("v1", degraded("v1", "Broken"));
    driver.scriptGet("v2", Status.UNAVAILABLE);
    driver.scriptPages(lastPage());
    assertThat(fixture.poller().poll(VOLUMES, /* unhealthy= */ List.of()).get("v1").faults())
        .hasSize(1);
    assertThat(fixture.reported()).containsExactly("v1");
    assertThat(fixture.poller().isConfirmed("v2"))
        .as("a list that omits the faulty v1 does not show that v2 is healthy")
        .isFalse();
    assertThat(fixture.poller().problem().orElseThrow()).contains("omits an unhealthy volume");
  }

  @Test
  void anAuditWhoseCallsAllFailBacksOff() {
    fixture.restartAsCentralWithEmptyList();
    driver.scriptGet("v1", Status.UNAUTHENTICATED);
    driver.scriptGet("v2", Status.UNAUTHENTICATED);
    // Poll 1 audits one volume, 60 polls skip the audit, and poll 62 audits the other.
    assertThat(fixture.missingAfterPolls(62)).isEmpty();
    assertThat(driver.gets).containsExactly("v1", "v2");
    assertThat(VOLUMES).as("confirmed by the list alone").allMatch(fixture.poller()::isConfirmed);
  }

  @Test
  void anAuditGoesOnIfItsFirstVolumeIsDeleted() {
    fixture.restartPoller(/* isCentral= */ true);
    driver.scriptGet("v1", Status.NOT_FOUND);
    driver.scriptGet("v2", Status.NOT_FOUND);
    driver.scriptPages(lastPage(healthy("v3")));
    // Poll 1 audits only v1, so v2 gets its two NOT_FOUND responses in polls 2 and 3.
    assertThat(fixture.missingAfterPolls(3)).containsExactlyInAnyOrder("v1", "v2");
  }

  @Test
  void anAuditGoesOnAfterOnePollOfFailedCalls() {
    fixture.restartAsCentralAndPollThreeHealthyVolumes(/* canList= */ true); // Audits v1.
    driver.scriptGets(List.of("v1", "v2", "v3"), volume -> Status.UNAVAILABLE);
    fixture.pollTimes(1); // Audits v2, v3 and v1. All fail, so the next sample has one volume.
    driver.scriptGets(List.of("v1", "v2", "v3"), volume -> healthy(volume));
    driver.scriptGet("v1", Status.NOT_FOUND);
    // The next poll audits v2, which follows v1, and finds that calls work again. In each of the
    // two polls after that, v1 gets a NOT_FOUND.
    assertThat(fixture.missingAfterPolls(3)).containsExactly("v1");
  }

  /**
   * A driver whose backend is down may still list volumes, with a fault that reports the outage.
   */
  @Test
  void onlyAHealthyListEntryRulesOutAnOutage() {
    fixture.restartPoller(/* isCentral= */ true);
    driver.scriptGet("v1", Status.NOT_FOUND);
    driver.scriptGet("v2", Status.NOT_FOUND);
    driver.scriptPages(lastPage(degraded("v3", "ArrayDown")));
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
    driver.scriptPages(lastPage(healthy("v3")));
    assertThat(fixture.missingAfterPolls(LONGEST_BACKOFF)).containsExactlyInAnyOrder("v1", "v2");
  }
}
