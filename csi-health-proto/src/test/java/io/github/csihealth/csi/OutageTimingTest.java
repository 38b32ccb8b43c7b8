package io.github.csihealth.csi;

import static io.github.csihealth.csi.ScriptedDriver.GET;
import static io.github.csihealth.csi.ScriptedDriver.LIST;
import static io.github.csihealth.csi.ScriptedDriver.OLD_CONDITION;
import static io.github.csihealth.csi.ScriptedDriver.OLD_GET;
import static io.github.csihealth.csi.ScriptedDriver.OLD_LIST;
import static io.github.csihealth.csi.ScriptedDriver.health;
import static io.github.csihealth.csi.ScriptedDriver.oldAnswer;
import static io.github.csihealth.csi.ScriptedDriver.oldPage;
import static io.github.csihealth.csi.ScriptedDriver.page;
import static io.github.csihealth.csi.ScriptedDriver.volume;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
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
    LEGACY(OLD_CONDITION, OLD_GET, OLD_LIST),
    LEGACY_LIST_WITHOUT_HEALTH(OLD_CONDITION, OLD_GET, OLD_LIST),
    LEGACY_GET_ALONE(OLD_CONDITION, OLD_GET);

    private final ImmutableList<Integer> capabilities;

    Rpcs(Integer... capabilities) {
      this.capabilities = ImmutableList.copyOf(capabilities);
    }
  }

  @AutoClose private final ScriptedDriver driver = new ScriptedDriver();

  /** Scripts the driver's response before each call of its poller. */
  private final class Backend implements ClientInterceptor {
    final Rpcs rpcs;
    final HealthPoller poller;
    final Set<String> deleted = new HashSet<>();
    int callsBeforeOutage;
    int callsInOutage;

    Backend(Rpcs rpcs, boolean isCentral) {
      this.rpcs = rpcs;
      driver.capabilities = rpcs.capabilities;
      poller =
          HealthPoller.on(ClientInterceptors.intercept(driver.channel, this))
              .withCentralController(isCentral);
    }

    /** Returns the volumes that were missing after any of these polls. */
    Set<String> poll(int times) {
      var missing = new HashSet<String>();
      for (int i = 0; i < times; i++) {
        poller.poll(VOLUMES, List.of());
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
      VOLUMES.forEach(id -> driver.answers.put(id, Status.NOT_FOUND));
      boolean isLegacy = rpcs.capabilities.contains(OLD_GET);
      for (String id : visible) {
        driver.answers.put(id, isLegacy ? oldAnswer(volume(id, "")) : health(id));
      }
      driver.lists(listOf(visible));
    }

    private Object listOf(List<String> ids) {
      return switch (rpcs) {
        case LIST_OF_ALL_VOLUMES ->
            page("", ids.stream().map(id -> health(id)).toArray(VolumeHealth[]::new));
        case LEGACY -> oldPage("", ids.stream().map(id -> volume(id, "")).toArray(Entry[]::new));
        case LEGACY_LIST_WITHOUT_HEALTH ->
            oldPage("", ids.stream().map(id -> volume(id)).toArray(Entry[]::new));
        default -> page("");
      };
    }
  }

  @ParameterizedTest
  @EnumSource
  void noOutageProvesADeletion(Rpcs rpcs) {
    for (boolean isCentral : List.of(false, true)) {
      for (int start = 0; start <= 2 * VOLUMES.size(); start++) {
        for (int length = 1; length <= LONGEST_OUTAGE; length++) {
          var backend = new Backend(rpcs, isCentral);
          backend.callsBeforeOutage = start;
          backend.callsInOutage = length;
          assertThat(backend.poll(20))
              .as("central: %s, outage of %s calls after %s calls", isCentral, length, start)
              .isEmpty();
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "GET_ALONE, 2",
    "LIST_OF_ALL_VOLUMES, 2",
    "LIST_WITHOUT_HEALTHY_VOLUMES, 2",
    "LEGACY, 2",
    "LEGACY_LIST_WITHOUT_HEALTH, 4"
  })
  void anEarlierOutageDoesNotDelayTheProofOfDeletions(Rpcs rpcs, int polls) {
    for (int length : List.of(0, 1, 6, 11, LONGEST_OUTAGE)) {
      var backend = new Backend(rpcs, /* isCentral= */ true);
      backend.poll(2);
      backend.callsInOutage = length;
      backend.poll(150);
      backend.deleted.addAll(List.of("v1", "v3"));
      assertThat(backend.poll(polls)).as("outage of %s calls", length).isEqualTo(backend.deleted);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LIST_OF_ALL_VOLUMES", "LEGACY"})
  void aListThatFindsVolumesEndsAnOutageAtOnce(Rpcs rpcs) {
    var backend = new Backend(rpcs, /* isCentral= */ true);
    backend.poll(1);
    backend.deleted.addAll(VOLUMES);
    assertThat(backend.poll(1)).isEmpty();
    backend.deleted.retainAll(Set.of("v1"));
    assertThat(backend.poll(1)).containsExactly("v1");
  }

  @ParameterizedTest
  @EnumSource(names = {"GET_ALONE", "LIST_WITHOUT_HEALTHY_VOLUMES"})
  void aFlappingVolumeDelaysTheProofOfADeletionByOneCall(Rpcs rpcs) {
    var backend = new Backend(rpcs, /* isCentral= */ true);
    backend.poll(2);
    backend.deleted.add("v1");
    for (int flaps = 0; flaps < 2; flaps++) {
      backend.deleted.add("v2");
      backend.poll(1);
      backend.deleted.remove("v2");
      backend.poll(1);
    }
    assertThat(backend.poller.missingVolumes()).containsExactly("v1");
  }

  @Test
  void aPollWithoutNotFoundEndsAnOutage() {
    var backend = new Backend(Rpcs.LIST_WITHOUT_HEALTHY_VOLUMES, /* isCentral= */ true);
    backend.poll(2);
    backend.deleted.add("v1");
    backend.poll(1);
    backend.deleted.addAll(VOLUMES);
    backend.poll(1);
    backend.deleted.retainAll(Set.of("v1"));
    assertThat(backend.poll(1)).as("v1 is backing off").isEmpty();
    assertThat(backend.poll(1)).containsExactly("v1");
  }

  @Test
  void aVolumeThatLeavesAHealthListDoesNotDelayTheProofOfADeletion() {
    var poller = HealthPoller.on(driver.channel);
    driver.lists(page("", health("v1"), health("v2")), page("", health("v2")), page(""));
    driver.answers.put("v1", Status.NOT_FOUND);
    driver.answers.put("v2", health("v2"));
    for (int i = 0; i < 3; i++) {
      poller.poll(VOLUMES, List.of());
    }
    assertThat(poller.missingVolumes()).containsExactly("v1");
  }
}
