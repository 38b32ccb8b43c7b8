package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How {@code problem()} and {@code problemCodes()} describe the failures of a poll. */
@Timeout(600)
class HealthPollerProblemTest {
  private static final List<String> NO_VOLUMES = List.of();
  private static final List<String> NONE_UNHEALTHY = List.of();

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private final HealthPoller poller = HealthPoller.on(driver.channel);

  /** The IDs are so long that the problem names only the first, to leave room for the cause. */
  @Test
  void theProblemIsOneShortLine() {
    driver.offer(GET);
    var volumes = List.of("a".repeat(128), "b".repeat(128), "c".repeat(128));
    volumes.forEach(id ->
        driver.scriptGet(
            id, Status.INTERNAL.withDescription("panic" + "\r\n\tat frame".repeat(500))));
    poller.poll(volumes, NONE_UNHEALTHY);
    assertThat(poller.problem().orElseThrow())
        .hasSize(300)
        .contains("and 2 more: INTERNAL: panic at frame at")
        .endsWith("...");
  }

  @Test
  void aDriverCannotBreakTheLineOfTheProblem() {
    // Three line breaks of Unicode, an escape and a backspace.
    driver.scriptPages(Status.INTERNAL.withDescription("a\u0085b\u2028c\u2029d\033e\bf"));
    // The poll falls back to a call for v1, which must add no problem of its own.
    driver.scriptGet("v1", healthy("v1"));
    poller.poll(List.of("v1"), NONE_UNHEALTHY);
    assertThat(poller.problem()).hasValue("ControllerListVolumeHealth: INTERNAL: a b c d e f");
  }

  @Test
  void theCodesAreThoseOfTheLastPoll() {
    assertThat(poller.problemCodes()).isEmpty();
    driver.failGetCapabilities(Status.PERMISSION_DENIED);
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
    var first = poller.problemCodes();
    driver.offer(LIST, GET);
    // A throttled list is not retried in the same poll, so only the poll after it gets the page.
    driver.scriptPages(Status.RESOURCE_EXHAUSTED, lastPage());
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
    assertThat(first).containsExactly(Status.Code.PERMISSION_DENIED);
    assertThat(poller.problemCodes()).containsExactly(Status.Code.RESOURCE_EXHAUSTED);
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
    assertThat(poller.problemCodes()).isEmpty();
  }

  @Test
  void aCodeCountsEvenIfTheTextIsTruncatedBeforeIt() {
    driver.offer(GET);
    driver.scriptGet("v1", Status.INTERNAL.withDescription("long ".repeat(100)));
    driver.scriptGet("v2", Status.NOT_FOUND);
    poller.poll(List.of("v1", "v2"), NONE_UNHEALTHY);
    assertThat(poller.problem().orElseThrow()).doesNotContain("NOT_FOUND");
    assertThat(poller.problemCodes()).containsExactly(Status.Code.NOT_FOUND, Status.Code.INTERNAL);
  }

  @Test
  void aCodeThatTheDriverOnlyQuotesDoesNotCount() {
    driver.failGetCapabilities(Status.INTERNAL.withDescription("backend: UNAVAILABLE"));
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
    assertThat(poller.problemCodes()).containsExactly(Status.Code.INTERNAL);
  }

  /** Unless a failed list was throttled, the same poll retries it. */
  @Test
  void aListThatSucceedsWhenRetriedLeavesNoCode() {
    driver.scriptPages(Status.INTERNAL, lastPage());
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
    assertThat(driver.listRequests).hasSize(2);
    assertThat(poller.problemCodes()).isEmpty();
  }
}
