package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.lastLegacyPage;
import static io.github.csihealth.csi.CsiMessages.legacyAbnormal;
import static io.github.csihealth.csi.CsiMessages.legacyHealthy;
import static io.github.csihealth.csi.CsiMessages.legacyPage;
import static io.github.csihealth.csi.CsiMessages.legacyResponse;
import static io.github.csihealth.csi.CsiMessages.parse;
import static io.github.csihealth.csi.CsiMessages.withoutCondition;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_CONDITION;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_LIST;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import csi.v1.Csi.ListVolumesResponse.Entry;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * How the poller reads a driver from before CSI v1.13, which has only a {@code VolumeCondition}.
 *
 * <p>{@code poller.needsListInterval()} is true here if the list was the last poll's main source of
 * health. A legacy list is that source only if it has at least as many reports as there are volumes
 * that need their own call.
 */
class HealthPollerLegacyTest {
  private static final List<String> NO_VOLUMES = List.of();
  private static final List<String> NONE_UNHEALTHY = List.of();
  private static final VolumeHealthReport HEALTHY = VolumeHealthReport.HEALTHY;
  private static final VolumeHealthReport SLOW = abnormal("slow");
  private static final Status TOO_LARGE =
      Status.RESOURCE_EXHAUSTED.withDescription(
          "grpc: trying to send message larger than max (5000000 vs. 4194304)");

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private final HealthPoller poller = HealthPoller.on(driver.channel);

  private final List<String> volumes = List.of("v1", "v2");

  HealthPollerLegacyTest() {
    driver.offer(LEGACY_CONDITION, LEGACY_LIST, LEGACY_GET);
  }

  private static VolumeHealthReport abnormal(String message) {
    return VolumeHealthReport.of(VolumeHealthCondition.abnormal(message));
  }

  @Test
  void legacyConditionsAreReadFromListVolumes() {
    driver.scriptPages(
        legacyPage("t1", legacyAbnormal("v1", "slow")), lastLegacyPage(legacyHealthy("v2")));
    assertThat(poller.poll(volumes, /* unhealthy= */ volumes))
        .isEqualTo(Map.of("v1", SLOW, "v2", HEALTHY));
    assertThat(driver.tokens()).containsExactly("", "t1");
    assertThat(driver.gets).isEmpty();
    assertThat(poller.problem()).isEmpty();
    assertThat(poller.needsListInterval()).isTrue();
  }

  /**
   * The bytes follow the specification v1.12. A string or a message starts with its tag (0a for
   * field 1, 12 for field 2) and its length.
   */
  @Test
  void aLegacyListIsParsedFromItsWireFormat() {
    String page =
        "0a18" // An entry of 24 bytes.
            + "0a06 0801 12027631" // Its volume: the capacity 1 and the ID "v1".
            + "120e 0a026e31" // Its status: published on the node "n1",
            + "1208 0801 1204736c6f77" // with the condition abnormal, "slow".
            + "0a0a" // An entry of 10 bytes.
            + "0a04 12027632" // Its volume: the ID "v2".
            + "1202 1200"; // Its status: an empty condition.
    byte[] bytes = HexFormat.of().parseHex(page.replace(" ", ""));
    driver.scriptPages(parse(ListVolumesResponse.parser(), ByteString.copyFrom(bytes)));
    assertThat(poller.poll(volumes, NONE_UNHEALTHY)).isEqualTo(Map.of("v1", SLOW, "v2", HEALTHY));
  }

  @Test
  void legacyRpcsAreNotUsedIfTheDriverOffersAHealthRpc() {
    driver.offer(LEGACY_CONDITION, LEGACY_LIST, LEGACY_GET, GET);
    driver.scriptGet("v1", degraded("v1", "A"));
    assertThat(poller.poll(List.of("v1"), NONE_UNHEALTHY))
        .isEqualTo(Map.of("v1", HealthMapping.toReport(degraded("v1", "A"))));

    // CSI forbids LIST without GET, so nothing is polled. It still rules out the legacy RPCs.
    driver.offer(LEGACY_CONDITION, LEGACY_LIST, LEGACY_GET, LIST);
    assertThat(poller.poll(List.of("v1"), NONE_UNHEALTHY)).isEmpty();
    assertThat(driver.listRequests).isEmpty();
  }

  @Test
  void legacyPollingNeedsBothTheConditionCapabilityAndAnRpc() {
    driver.offer(LEGACY_CONDITION);
    assertThat(poller.poll(volumes, /* unhealthy= */ volumes)).isEmpty();
    assertThat(poller.problem()).hasValue("the driver does not offer GET_VOLUME_HEALTH");
    driver.offer(LEGACY_LIST, LEGACY_GET);
    assertThat(poller.poll(volumes, /* unhealthy= */ volumes)).isEmpty();
    assertThat(poller.problem()).hasValue("the driver does not offer GET_VOLUME_HEALTH");
  }

  @Test
  void aLegacyDriverThatCannotListGetsOneCallPerVolume() {
    driver.offer(LEGACY_CONDITION, LEGACY_GET);
    driver.scriptGet("v1", legacyResponse(legacyAbnormal("v1", "slow")));
    driver.scriptGet("v2", legacyResponse(legacyHealthy(""))); // The ID is optional here.
    assertThat(poller.poll(volumes, NONE_UNHEALTHY)).isEqualTo(Map.of("v1", SLOW, "v2", HEALTHY));
    assertThat(poller.needsListInterval()).isFalse();
    assertThat(poller.problem()).isEmpty();

    // Neither a response without a condition nor an error gives a report.
    driver.scriptGet("v1", legacyResponse(withoutCondition("v1")));
    driver.scriptGet("v2", Status.NOT_FOUND);
    assertThat(poller.poll(volumes, /* unhealthy= */ volumes)).isEmpty();
  }

  /**
   * A health list of CSI v1.13 may omit healthy volumes, so two omissions can prove a recovery. A
   * legacy list should include healthy volumes, so an omission from it proves nothing. Here, the
   * list has no condition for v1, and no entry for v2.
   */
  @Test
  void omissionFromLegacyListsNeverProvesARecovery() {
    driver.offer(LEGACY_CONDITION, LEGACY_LIST);
    driver.scriptPages(lastLegacyPage(withoutCondition("v1"), legacyHealthy("v3")));
    for (int i = 0; i < 3; i++) {
      assertThat(poller.poll(volumes, /* unhealthy= */ volumes)).isEqualTo(Map.of("v3", HEALTHY));
      assertThat(poller.problem()).hasValue("no report for volume v1, v2: the driver lists none");
    }
    driver.offer(LEGACY_CONDITION, LEGACY_LIST, LEGACY_GET);
    driver.scriptGet("v1", Status.UNIMPLEMENTED);
    driver.scriptGet("v2", Status.NOT_FOUND);
    for (int i = 0; i < 3; i++) {
      assertThat(poller.poll(volumes, /* unhealthy= */ volumes)).isEqualTo(Map.of("v3", HEALTHY));
      assertThat(poller.problem().orElseThrow()).contains(" for volume v2: ");
    }
  }

  @Test
  void volumesWithoutAListedConditionGetTheirOwnCall() {
    driver.scriptPages(
        lastLegacyPage(withoutCondition("v1"), withoutCondition("v2"), legacyHealthy("v3")));
    driver.scriptGet("v1", legacyResponse(legacyAbnormal("v1", "slow")));
    driver.scriptGet("v2", legacyResponse(legacyHealthy("v2")));
    var first = poller.poll(volumes, /* unhealthy= */ List.of("v2"));
    assertThat(first).isEqualTo(Map.of("v1", SLOW, "v2", HEALTHY, "v3", HEALTHY));
    assertThat(poller.needsListInterval()).as("one listed report, but two calls").isFalse();
    assertThat(poller.poll(volumes, /* unhealthy= */ List.of("v1"))).isSameAs(first);
  }

  @Test
  void aFailedLegacyListClearsNoCondition() {
    driver.scriptPages(lastLegacyPage(legacyAbnormal("v1", "slow"), legacyHealthy("v2")));
    poller.poll(volumes, NONE_UNHEALTHY);
    driver.scriptGet("v1", Status.INTERNAL);
    driver.scriptGet("v2", Status.INTERNAL);
    driver.scriptPages(
        legacyPage("t1", legacyHealthy("v1"), legacyAbnormal("v2", "full")), Status.UNAVAILABLE);
    assertThat(poller.poll(volumes, /* unhealthy= */ volumes))
        .isEqualTo(Map.of("v1", SLOW, "v2", abnormal("full")));
    assertThat(poller.problem().orElseThrow()).startsWith("ListVolumes: ").contains("UNAVAILABLE");
  }

  @Test
  void aLegacyDriverChoosesThePageSizeUnlessAResponseIsOversized() {
    driver.scriptPages(TOO_LARGE, legacyPage("t1"), Status.ABORTED, lastLegacyPage());
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
    assertThat(poller.problem()).isEmpty();
    // Poll 1 restarts its list after TOO_LARGE and after ABORTED. Poll 2 makes the last request.
    assertThat(driver.tokens()).containsExactly("", "", "t1", "", "");
    // An oversized page halves the size of 1,000, and the next poll doubles it again. The full size
    // is sent as 0, which leaves the choice to the driver.
    assertThat(driver.pageSizes()).containsExactly(0, 500, 500, 500, 0);
  }

  @Test
  void aLargeUnchangedLegacyListReturnsTheSameMap() {
    Entry[] many =
        IntStream.range(0, 10_000)
            .mapToObj(i -> i % 100 == 0 ? legacyAbnormal("v" + i, "slow") : legacyHealthy("v" + i))
            .toArray(Entry[]::new);
    driver.scriptPages(lastLegacyPage(many));
    var first = poller.poll(volumes, NONE_UNHEALTHY);
    assertThat(first).hasSize(10_000);
    assertThat(poller.poll(volumes, NONE_UNHEALTHY)).isSameAs(first);
  }
}
