package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.CsiMessages.page;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When the poller calls {@code onReport} and {@code onFailure}. */
@Timeout(600)
class HealthPollerCallbacksTest {
  private static final List<String> NO_VOLUMES = List.of();
  private static final List<String> NONE_UNHEALTHY = List.of();
  private static final List<String> VOLUMES = List.of("v1", "v2");

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private HealthPoller poller = HealthPoller.on(driver.channel);

  HealthPollerCallbacksTest() {
    driver.offer(GET);
    driver.scriptGets(VOLUMES, CsiMessages::healthy);
  }

  @Test
  void onReportIsCalledAsSoonAsAResponseArrives() {
    var events = new ArrayList<String>();
    driver.onGet(volume -> events.add("call " + volume));
    poller = poller.withMaxCalls(1).onReport((volume, report) -> events.add("report " + volume));
    poller.poll(VOLUMES, NONE_UNHEALTHY);
    assertThat(events).containsExactly("call v1", "report v1", "call v2", "report v2");
  }

  @Test
  void onReportReceivesTheReportsThatThePollReturns() {
    driver.offer(GET, LIST);
    driver.scriptGet("got", healthy("got"));
    driver.scriptGet("absent", Status.UNIMPLEMENTED);
    var reported = new ArrayList<Map.Entry<String, VolumeHealthReport>>();
    poller = poller.onReport((volume, report) -> reported.add(Map.entry(volume, report)));
    driver.scriptPages(lastPage(degraded("listed", "A")));
    List<String> unhealthy = List.of("got", "absent", "listed");
    // The list omits "got" and "absent", so each gets its own call. The call for "absent" is
    // UNIMPLEMENTED, so that volume counts as healthy once two lists have omitted it.
    for (int i = 0; i < 2; i++) {
      reported.clear();
      var reports = poller.poll(NO_VOLUMES, unhealthy);
      assertThat(reported).containsExactlyInAnyOrderElementsOf(reports.entrySet());
    }
    assertThat(reported).contains(Map.entry("absent", VolumeHealthReport.HEALTHY));

    // onReport also gets the returned reports if the list fails after one page, and the call for
    // "listed" fails too.
    driver.scriptGet("listed", Status.INTERNAL);
    driver.scriptPages(page("t1", degraded("listed", "B")), Status.INTERNAL);
    reported.clear();
    var reports = poller.poll(NO_VOLUMES, unhealthy);
    assertThat(reported).containsExactlyInAnyOrderElementsOf(reports.entrySet());
  }

  @Test
  void anExceptionFromOnReportLosesNoReport() {
    poller =
        poller.onReport((volume, report) -> {
          throw new IllegalStateException("no room for " + volume);
        });
    assertThat(poller.poll(VOLUMES, NONE_UNHEALTHY)).hasSize(2);
    assertThat(poller.problem())
        .as("both volumes, but only the first exception")
        .hasValue("onReport for volume v1, v2: java.lang.IllegalStateException: no room for v1");
  }

  @Test
  void onFailureIsCalledForEachKindOfFailedCall() {
    driver.scriptGet("good", healthy("good"));
    driver.scriptGet("error", Status.INTERNAL);
    driver.scriptGet("wrong", healthy("another")); // The response names another volume.
    var failed = new ArrayList<String>();
    poller
        .withSecrets(volume -> {
          if (volume.equals("no-secret")) {
            throw new IllegalStateException("the secret is gone");
          }
          return Map.of();
        })
        .onFailure(failed::add)
        .poll(List.of("good", "error", "wrong", "no-secret"), NONE_UNHEALTHY);
    assertThat(failed).containsExactlyInAnyOrder("error", "wrong", "no-secret");
  }
}
