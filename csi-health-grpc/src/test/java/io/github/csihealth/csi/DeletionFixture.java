package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A poller on a scripted driver, for tests of deleted volumes. At first, it polls v1 and v2, and
 * does not take the controller for a central one, which is one that knows every polled volume.
 */
final class DeletionFixture {
  /** Enough polls to outlast every backoff, and the 60 polls that may skip a list or an audit. */
  static final int MANY_POLLS = 100;

  /** A volume whose calls fail is still called once in this many polls. */
  static final int LONGEST_BACKOFF = 8;

  private final FakeControllerPlugin driver;
  private final List<String> reported = new ArrayList<>();
  private HealthPoller poller;
  private List<String> bound = List.of("v1", "v2");

  DeletionFixture(FakeControllerPlugin driver) {
    this.driver = driver;
    restartPoller(/* isCentral= */ false);
  }

  HealthPoller poller() {
    return poller;
  }

  /** Returns the volumes that were passed to {@code onReport}. */
  List<String> reported() {
    return reported;
  }

  /** Sets the volumes that have a PVC, and are therefore polled. */
  void bind(List<String> volumes) {
    bound = volumes;
  }

  /** Replaces the poller with one that has no history. */
  void restartPoller(boolean isCentral) {
    poller =
        HealthPoller.on(driver.channel)
            .withCentralController(isCentral)
            .onReport((volume, report) -> reported.add(volume));
  }

  /** Restarts the poller for a central controller whose health list is empty. */
  void restartAsCentralWithEmptyList() {
    restartPoller(/* isCentral= */ true);
    driver.offer(GET, LIST);
    driver.scriptPages(lastPage());
  }

  /**
   * Restarts the poller for a central controller, binds the healthy volumes v1, v2 and v3, and
   * polls once. The list, if any, is empty.
   */
  void restartAsCentralAndPollThreeHealthyVolumes(boolean canList) {
    restartAsCentralWithEmptyList();
    if (!canList) {
      driver.offer(GET);
    }
    bind(List.of("v1", "v2", "v3"));
    driver.scriptGets(bound, CsiMessages::healthy);
    pollTimes(1);
  }

  void pollTimes(int polls) {
    for (int i = 0; i < polls; i++) {
      poller.poll(bound, /* unhealthy= */ List.of());
    }
  }

  /** Polls this many more times, and returns the volumes that are then missing. */
  Set<String> missingAfterPolls(int polls) {
    pollTimes(polls);
    return poller.missingVolumes();
  }
}
