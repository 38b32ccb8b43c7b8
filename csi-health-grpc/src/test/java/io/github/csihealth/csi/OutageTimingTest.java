package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastLegacyPage;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.CsiMessages.legacyHealthy;
import static io.github.csihealth.csi.CsiMessages.legacyResponse;
import static io.github.csihealth.csi.CsiMessages.withoutCondition;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_CONDITION;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_LIST;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.ImmutableIntArray;
import csi.v1.Csi.ListVolumesResponse.Entry;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Lets outages begin and end at each call of a poll. During an outage, the driver lists nothing and
 * returns {@code NOT_FOUND}.
 *
 * <p>A poll <i>looks like an outage</i> if it finds no volume while several seem deleted. A poll
 * proves that a volume was deleted if all of these hold:
 *
 * <ul>
 *   <li>The volume's call returns {@code NOT_FOUND} for at least the second time. If the driver has
 *       a list, a {@code NOT_FOUND} during an outage counts too.
 *   <li>The poll does not look like an outage.
 *   <li>The previous poll did not look like an outage, or the list of this poll finds volumes.
 *   <li>The driver's list omits the volume. A driver of CSI v1.13 need not have a list, but a
 *       legacy driver must.
 * </ul>
 *
 * <p>A volume that is not found backs off: it is called in polls 1, 2, 4 and 8.
 */
@Timeout(600)
class OutageTimingTest {
  private static final List<String> VOLUMES = List.of("v1", "v2", "v3", "v4");

  /** Enough calls for an outage to bring each volume to its longest backoff. */
  private static final int LONGEST_OUTAGE = 28;

  private enum Rpcs {
    GET_ALONE(GET),
    LIST_OF_ALL_VOLUMES(GET, LIST),
    LIST_WITHOUT_HEALTHY_VOLUMES(GET, LIST),
    LEGACY(LEGACY_CONDITION, LEGACY_GET, LEGACY_LIST),
    LEGACY_LIST_WITHOUT_HEALTH(LEGACY_CONDITION, LEGACY_GET, LEGACY_LIST),
    LEGACY_GET_ALONE(LEGACY_CONDITION, LEGACY_GET);

    private final ImmutableIntArray capabilities;

    Rpcs(int... capabilities) {
      this.capabilities = ImmutableIntArray.copyOf(capabilities);
    }
  }

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();

  /**
   * A poller, and a backend that scripts the driver's response before each of its calls. {@code
   * deleted} has the volumes that the backend does not find, apart from a scheduled outage.
   */
  private final class OutageFixture implements ClientInterceptor {
    final Rpcs rpcs;
    final HealthPoller poller;
    final Set<String> deleted = new HashSet<>();
    private int callsBeforeOutage;
    private int callsInOutage;

    OutageFixture(Rpcs rpcs, boolean isCentral) {
      this.rpcs = rpcs;
      driver.offer(rpcs.capabilities.toArray());
      poller =
          HealthPoller.on(ClientInterceptors.intercept(driver.channel, this))
              .withCentralController(isCentral);
    }

    void scheduleOutage(int afterCalls, int forCalls) {
      callsBeforeOutage = afterCalls;
      callsInOutage = forCalls;
    }

    /** Polls this many times, and returns the volumes that were missing after any of the polls. */
    Set<String> pollTimes(int times) {
      var missing = new HashSet<String>();
      for (int i = 0; i < times; i++) {
        poller.poll(VOLUMES, /* unhealthy= */ List.of());
        missing.addAll(poller.missingVolumes());
      }
      return missing;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      if (!method.equals(ControllerGrpc.getControllerGetCapabilitiesMethod())) {
        script(takeVisibleVolumes());
      }
      return next.newCall(method, options);
    }

    /** Counts a call, and returns the volumes that it can find. */
    private List<String> takeVisibleVolumes() {
      if (callsBeforeOutage > 0) {
        callsBeforeOutage--;
      } else if (callsInOutage > 0) {
        callsInOutage--;
        return List.of();
      }
      return VOLUMES.stream().filter(id -> !deleted.contains(id)).toList();
    }

    private void script(List<String> visible) {
      VOLUMES.forEach(id -> driver.scriptGet(id, Status.NOT_FOUND));
      boolean isLegacy = rpcs.capabilities.contains(LEGACY_GET);
      for (String id : visible) {
        driver.scriptGet(id, isLegacy ? legacyResponse(legacyHealthy(id)) : healthy(id));
      }
      driver.scriptPages(listOf(visible));
    }

    private Object listOf(List<String> ids) {
      return switch (rpcs) {
        case LIST_OF_ALL_VOLUMES ->
            lastPage(ids.stream().map(id -> healthy(id)).toArray(VolumeHealth[]::new));
        case LEGACY ->
            lastLegacyPage(ids.stream().map(id -> legacyHealthy(id)).toArray(Entry[]::new));
        case LEGACY_LIST_WITHOUT_HEALTH ->
            lastLegacyPage(ids.stream().map(id -> withoutCondition(id)).toArray(Entry[]::new));
        default -> lastPage();
      };
    }
  }

  @ParameterizedTest
  @EnumSource
  void noOutageProvesADeletion(Rpcs rpcs) {
    // With backoff, a failing volume is called in polls 1, 2, 4, 8 and 16. For a driver without a
    // list, the longest outages therefore last beyond the end of this test.
    int polls = 20;
    int callsOfTwoPolls = 2 * VOLUMES.size();
    for (boolean isCentral : List.of(false, true)) {
      for (int start = 0; start <= callsOfTwoPolls; start++) {
        for (int length = 1; length <= LONGEST_OUTAGE; length++) {
          var fixture = new OutageFixture(rpcs, isCentral);
          fixture.scheduleOutage(start, length);
          assertThat(fixture.pollTimes(polls))
              .as("central: %s, outage of %s calls after %s calls", isCentral, length, start)
              .isEmpty();
        }
      }
    }
  }

  /** {@code LEGACY_GET_ALONE} has no row, because it never proves a deletion. */
  @ParameterizedTest
  @CsvSource({
    // rpcs, pollsToProof
    "GET_ALONE, 2",
    "LIST_OF_ALL_VOLUMES, 2",
    "LIST_WITHOUT_HEALTHY_VOLUMES, 2",
    "LEGACY, 2",
    // Polls usually skip a list without health. After the NOT_FOUND responses of polls 1 and 2,
    // poll 3 fetches it, while the volumes back off. Their calls in poll 4 complete the proof.
    "LEGACY_LIST_WITHOUT_HEALTH, 4"
  })
  void anEarlierOutageDoesNotDelayTheProofOfDeletions(Rpcs rpcs, int pollsToProof) {
    // The lengths are only samples, from no outage to the longest.
    for (int length : List.of(0, 1, 6, 11, LONGEST_OUTAGE)) {
      var fixture = new OutageFixture(rpcs, /* isCentral= */ true);
      fixture.pollTimes(2); // Finds all volumes.
      fixture.scheduleOutage(/* afterCalls= */ 0, length);
      fixture.pollTimes(150); // Outlasts the outage, and the backoffs that it causes.
      fixture.deleted.addAll(List.of("v1", "v3"));
      assertThat(fixture.pollTimes(pollsToProof))
          .as("outage of %s calls", length)
          .isEqualTo(fixture.deleted);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LIST_OF_ALL_VOLUMES", "LEGACY"})
  void aListThatFindsVolumesEndsAnOutageAtOnce(Rpcs rpcs) {
    var fixture = new OutageFixture(rpcs, /* isCentral= */ true);
    fixture.pollTimes(1); // Finds all volumes.
    fixture.deleted.addAll(VOLUMES); // Looks like an outage.
    assertThat(fixture.pollTimes(1)).as("the first NOT_FOUND of v1").isEmpty();
    fixture.deleted.retainAll(Set.of("v1"));
    assertThat(fixture.pollTimes(1)).as("the second NOT_FOUND of v1").containsExactly("v1");
  }

  /**
   * If a poll finds a volume again after a {@code NOT_FOUND}, the other volumes need a third {@code
   * NOT_FOUND} in that poll. Here, polls 2 and 4 find v2 again. v1 is called in polls 1, 2 and 4,
   * so poll 4 proves its deletion.
   */
  @ParameterizedTest
  @EnumSource(names = {"GET_ALONE", "LIST_WITHOUT_HEALTHY_VOLUMES"})
  void aFlappingVolumeDelaysTheProofOfADeletionByOneCall(Rpcs rpcs) {
    var fixture = new OutageFixture(rpcs, /* isCentral= */ true);
    fixture.pollTimes(2); // Finds all volumes.
    fixture.deleted.add("v1");
    for (int flaps = 0; flaps < 2; flaps++) {
      fixture.deleted.add("v2");
      fixture.pollTimes(1);
      fixture.deleted.remove("v2");
      fixture.pollTimes(1);
    }
    assertThat(fixture.poller.missingVolumes()).containsExactly("v1");
  }

  @Test
  void aPollWithoutNotFoundEndsAnOutage() {
    var fixture = new OutageFixture(Rpcs.LIST_WITHOUT_HEALTHY_VOLUMES, /* isCentral= */ true);
    fixture.pollTimes(2); // Finds all volumes.
    fixture.deleted.add("v1");
    fixture.pollTimes(1); // The first NOT_FOUND of v1.
    fixture.deleted.addAll(VOLUMES); // Looks like an outage.
    fixture.pollTimes(1); // The second NOT_FOUND of v1, which proves nothing in an outage.
    fixture.deleted.retainAll(Set.of("v1"));
    assertThat(fixture.pollTimes(1)).as("v1 is backing off, so no call gets NOT_FOUND").isEmpty();
    assertThat(fixture.pollTimes(1)).as("the third NOT_FOUND of v1").containsExactly("v1");
  }

  /** A volume that is found again delays a proof only if it has had a {@code NOT_FOUND}. */
  @Test
  void aVolumeThatLeavesAHealthListDoesNotDelayTheProofOfADeletion() {
    var poller = HealthPoller.on(driver.channel);
    driver.scriptPages(lastPage(healthy("v1"), healthy("v2")), lastPage(healthy("v2")), lastPage());
    driver.scriptGet("v1", Status.NOT_FOUND);
    driver.scriptGet("v2", healthy("v2"));
    // v1 leaves the list in poll 2, and v2 in poll 3, when v1 gets its second NOT_FOUND.
    for (int i = 0; i < 3; i++) {
      poller.poll(VOLUMES, /* unhealthy= */ List.of());
    }
    assertThat(poller.missingVolumes()).containsExactly("v1");
  }
}
