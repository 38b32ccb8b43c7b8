package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ticker;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.FakeTicker;
import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each call returns only when the test lets it, and so after its timeout. The watchdog keeps such a
 * <i>late</i> result, and reports it when the next call times out.
 */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WatchdogTest {

  private static final Duration TIMEOUT = Duration.ofMillis(1);

  private final FakeTicker ticker = new FakeTicker();
  private final AtomicInteger calls = new AtomicInteger();
  private final Semaphore mayReturn = new Semaphore(0);
  private final Watchdog watchdog = new Watchdog(TIMEOUT, ticker);
  private MountTable table;

  @BeforeEach
  void readTable(@TempDir Path folder) throws IOException {
    table = MountTable.read(Files.createFile(folder.resolve("mountinfo")));
  }

  @AfterEach
  void endCalls() {
    mayReturn.release(100); // More than any test has calls.
  }

  @Test
  void aLateFailureCountsWhileTheNextCallTimesOut() {
    VolumeHealthReport failure = MountFault.DISCONNECTED.report("Host is down");
    assertThat(runUntilTimeout(Kind.READ, failure).report()).matches(MountFault.UNRESPONSIVE::isIn);
    Finding next = endFirstCallAndRunAgain(failure);
    assertThat(next.report()).isEqualTo(failure);
    assertThat(next.isStuck()).isTrue();
  }

  @Test
  void aLateFailureCountsForTenMinutes() {
    VolumeHealthReport failure = MountFault.DISCONNECTED.report("Host is down");
    runUntilTimeout(Kind.READ, failure);
    endFirstCallAndRunAgain(failure);

    ticker.advance(Duration.ofSeconds(599));
    assertThat(runUntilTimeout(Kind.READ, failure).report()).isEqualTo(failure);

    ticker.advance(Duration.ofSeconds(1));
    assertThat(runUntilTimeout(Kind.READ, failure).report().faults())
        .extracting("reason")
        // The late failure has expired, and the second call has hung for ten minutes.
        .containsExactly("MountHung");
  }

  @Test
  void aMountThatRespondsLateIsUnresponsiveButNotHung() {
    VolumeHealthReport errors = MountFault.ERRORS.report("");
    runUntilTimeout(Kind.READ, errors);
    ticker.advance(Duration.ofMinutes(2)); // The first call would be hung, but it then returns.
    assertThat(endFirstCallAndRunAgain(errors).report().faults())
        .extracting("reason")
        .containsExactly("FilesystemErrors", "MountUnresponsive");
  }

  @ParameterizedTest
  @CsvSource({
    // kind, laterReason
    "READ, MountHung",
    "WRITE, WriteProbeFailed"
  })
  void aCallIsOnlyUnresponsiveUntilAMinuteAfterItsTimeout(Kind kind, String laterReason) {
    runUntilTimeout(kind, VolumeHealthReport.HEALTHY);

    ticker.advance(TIMEOUT.plusSeconds(60).minusNanos(1));
    assertThat(runUntilTimeout(kind, VolumeHealthReport.HEALTHY).report().faults())
        .extracting("reason")
        .containsExactly("MountUnresponsive");

    ticker.advance(Duration.ofNanos(1));
    assertThat(runUntilTimeout(kind, VolumeHealthReport.HEALTHY).report().faults())
        .extracting("reason")
        .containsExactly(laterReason);
  }

  @Test
  void theTimerOfACallIsSetToTheTimeout() {
    var delays = new ArrayList<Duration>();
    Watchdog.Timer timer = (delay, kind, result) -> delays.add(delay);
    var step = stepOnTheMount(Kind.READ, /* subject= */ "directory");

    new Watchdog(Duration.ofSeconds(7), Ticker.systemTicker(), timer)
        .run(step, table, () -> completedFuture(Finding.NOTHING))
        .join();

    assertThat(delays).containsExactly(Duration.ofSeconds(7));
  }

  @Test
  void aHungWriteIsNeverInaccessible() {
    assertThat(runUntilTimeout(Kind.WRITE, VolumeHealthReport.HEALTHY).report())
        .matches(MountFault.UNRESPONSIVE::isIn);
    ticker.advance(Duration.ofHours(1));
    assertThat(runUntilTimeout(Kind.WRITE, VolumeHealthReport.HEALTHY).report())
        .isEqualTo(MountFault.WRITE_FAILED.report("no response to a write for more than a minute"));
  }

  @Test
  void aCallBehindAHungCallTimesOutWithoutStarting() {
    runUntilTimeout(Kind.READ, VolumeHealthReport.HEALTHY);
    var other = stepOnTheMount(Kind.READ, /* subject= */ "other directory");
    Finding found = watchdog.run(other, table, () -> completedFuture(Finding.NOTHING)).join();
    assertThat(found.report()).matches(MountFault.UNRESPONSIVE::isIn);
    assertThat(found.isStuck()).isTrue();
  }

  @Test
  void aCallBehindAnotherSubjectRunsAfterItAndHasItsOwnResult() {
    var patient = new Watchdog(Duration.ofDays(1), Ticker.systemTicker());
    Finding failure = Finding.of(MountFault.STALE.report(""));
    var first =
        patient.run(
            stepOnTheMount(Kind.READ, /* subject= */ "first"),
            table,
            () -> {
              mayReturn.acquireUninterruptibly();
              return completedFuture(failure);
            });
    var second =
        patient.run(
            stepOnTheMount(Kind.READ, /* subject= */ "second"),
            table,
            () -> completedFuture(Finding.NOTHING));
    assertThat(second).isNotDone();
    mayReturn.release();
    assertThat(first.join()).isEqualTo(failure);
    assertThat(second.join()).isEqualTo(Finding.NOTHING);
  }

  /**
   * Lets the first call return, checks until a second call has started and hangs, and returns the
   * next finding.
   */
  @CanIgnoreReturnValue
  private Finding endFirstCallAndRunAgain(VolumeHealthReport result) {
    mayReturn.release();
    while (calls.get() < 2) {
      runUntilTimeout(Kind.READ, result);
    }
    return runUntilTimeout(Kind.READ, result);
  }

  /** Runs a step whose system call hangs, and has this result once the test lets it return. */
  @CanIgnoreReturnValue
  private Finding runUntilTimeout(Kind kind, VolumeHealthReport result) {
    return watchdog
        .run(
            stepOnTheMount(kind, /* subject= */ "directory"),
            table,
            () -> {
              calls.incrementAndGet();
              mayReturn.acquireUninterruptibly();
              return completedFuture(Finding.of(result));
            })
        .join();
  }

  /** Steps of one kind run one at a time, and those with the same subject share a call. */
  private static Watchdog.Step stepOnTheMount(Kind kind, String subject) {
    return new Watchdog.Step(kind, /* scope= */ "mount", subject, /* path= */ null);
  }
}
