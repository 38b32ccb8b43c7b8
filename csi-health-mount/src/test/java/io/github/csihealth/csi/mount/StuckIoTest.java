package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.ReportTexts.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.driver.HealthRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Detecting stuck I/O from the kernel's counters, on LVM over a multipath device with two working
 * paths. A check samples the counters while a read waits on the multipath device or on a disk, for
 * at most {@link #TIMEOUT}. If no request completes, the volume is unresponsive. After a minute,
 * which includes the time of that check, it is hung.
 *
 * <p>Writes, and reads that are only on the logical volume, can take long on a working volume. They
 * make it unresponsive after a minute, and never hung.
 *
 * <p>A device is <i>paused</i> if it is suspended, or if all its paths are blocked. It would queue
 * any new request, so even an idle volume on it is unresponsive, and hung after a minute. A check
 * waits up to the timeout for a suspension to end. It reports blocked paths after only a quarter of
 * a second. Between checks, a paused device is sampled every five seconds.
 */
@EnabledOnOs(OS.LINUX)
class StuckIoTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  // The directories in sysfs of the logical volume, the device below it, and its two disks.
  private static final String TOP = "sys/devices/virtual/block/dm-1/";
  private static final String MULTIPATH = "sys/devices/virtual/block/dm-0/";
  private static final String PATHS = MULTIPATH + "slaves/";

  // The SCSI addresses of the two disks, which name their directories in sysfs.
  private static final String SDA = "0:0:0:0";
  private static final String SDB = "1:0:0:0";

  private final FakeClock clock = new FakeClock();
  private RecordedNode node;
  private MountHealth mounts;
  private Path volume;

  /** Counts the waits between samples, in the tests that need it. */
  private int waits;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder, clock);
    mounts = node.checks(TIMEOUT);
    volume = node.stage("driver", "multipath-under-lvm");
    // In the recording, sda is offline and its iSCSI session is lost. This repairs both.
    node.change(SDA + "/state=running; session20/state=LOGGED_IN");
    setRequests(completed(0));
    node.write(TOP + "queue/iostats", "1"); // Statistics are on.
    assertThat(check()).isEqualTo("Healthy");
    assertThat(clock.elapsed()).isZero();
  }

  @AfterEach
  void stop() {
    clock.close();
  }

  /**
   * The requests that a device has completed so far, and those that are in flight. Only a change of
   * {@code completed} means something, so its first value is arbitrary.
   */
  private record Requests(long completed, int reads, int writes) {
    Requests reading(int inFlight) {
      return new Requests(completed, inFlight, writes);
    }

    Requests writing(int inFlight) {
      return new Requests(completed, reads, inFlight);
    }
  }

  private static Requests completed(long count) {
    return new Requests(count, 0, 0);
  }

  /** Sets the same requests on the logical volume and on the multipath device below it. */
  private void setRequests(Requests requests) throws IOException {
    setRequests(TOP, requests);
    setRequests(MULTIPATH, requests);
  }

  /**
   * Writes a device's counters in the formats of the kernel's part_stat_show and
   * part_inflight_show. The other counters have arbitrary, constant values.
   */
  private void setRequests(String device, Requests requests) throws IOException {
    int inFlight = requests.reads() + requests.writes();
    // Column 5 is the completed writes, and column 9 the requests in flight. Some tests use column
    // 1, the completed reads, instead. A change of either count is progress.
    long[] stat = {7, 0, 56, 1, requests.completed(), 0, 8, 1, inFlight, 9, 9, 0, 0, 0, 0, 0, 0};
    node.write(
        device + "stat",
        LongStream.of(stat)
            .mapToObj(number -> "%8s".formatted(Long.toUnsignedString(number)))
            .collect(Collectors.joining(" ", "", "\n")));
    node.write(device + "inflight", "%8s %8s\n".formatted(requests.reads(), requests.writes()));
  }

  private void setBothPaths(String state) throws IOException {
    node.change(SDA + "/state=" + state + "; " + SDB + "/state=" + state);
  }

  @CanIgnoreReturnValue
  private String check() {
    return text(mounts.check(volume));
  }

  /**
   * The first check waits for the timeout of 30 seconds. After a minute in all, the volume is hung.
   */
  @Test
  void requestsThatDoNotCompleteAreUnresponsiveAndThenHung() throws IOException {
    setRequests(completed(5).reading(1).writing(2));
    assertThat(check()).matches("Degraded/MountUnresponsive: requests to .*-lv are in flight.*");
    assertThat(clock.elapsed()).isBetween(TIMEOUT, TIMEOUT.plusSeconds(1));
    clock.advanceSeconds(28);
    assertThat(check()).contains("MountUnresponsive");
    clock.advanceSeconds(2);
    assertThat(check()).startsWith("Inaccessible/MountHung");
    assertThat(mounts.inspectAll(List.of(volume)).get(volume).isStuck())
        .as("whether a system call of the check is blocked")
        .isFalse();
    setRequests(completed(8));
    assertThat(check()).isEqualTo("Healthy");
  }

  /** The samples are up to 250 ms apart, so the last one comes a little after the timeout. */
  @ParameterizedTest
  @CsvSource({
    // readMillis, result
    "4900, Healthy",
    "5300, MountUnresponsive"
  })
  void byDefaultAReadMayTakeFiveSeconds(int readMillis, String result) throws IOException {
    mounts = node.checks();
    setRequests(completed(5).reading(1));
    clock.inEachWait(() -> {
      if (clock.elapsed().toMillis() >= readMillis) {
        setRequests(completed(6));
      }
    });
    assertThat(check()).contains(result);
  }

  /** A discard counts as a write, and can take long on a working disk. */
  @Test
  void writesAloneAreHealthyForAMinuteAndThenDegraded() throws IOException {
    setRequests(completed(5).writing(2));
    assertThat(check()).isEqualTo("Healthy");
    assertThat(clock.elapsed()).isLessThan(Duration.ofSeconds(1));
    clock.advanceSeconds(58);
    assertThat(check()).isEqualTo("Healthy");
    clock.advanceSeconds(2);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: writes");
    clock.advanceSeconds(600);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: writes");
  }

  @Test
  void aReadBehindStuckWritesIsTimedFromItsOwnStart() throws IOException {
    setRequests(completed(5).writing(2));
    check();
    clock.advanceSeconds(600);
    setRequests(completed(5).reading(1).writing(2));
    assertThat(check()).startsWith("Degraded/MountUnresponsive: requests");
    clock.advanceSeconds(30); // With the 30 seconds of that check, a minute.
    assertThat(check()).contains("MountHung");
  }

  /** The volume may work, and merely throttle the read. */
  @Test
  void aReadThatHasReachedNoLowerDeviceIsHealthyForAMinuteAndThenDegraded() throws IOException {
    setRequests(TOP, completed(5).reading(1)); // The read is not on the multipath device yet.
    assertThat(check()).isEqualTo("Healthy");
    clock.advanceSeconds(58);
    assertThat(check()).isEqualTo("Healthy");
    clock.advanceSeconds(2);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: requests");
    clock.advanceSeconds(600);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: requests");
  }

  @Test
  void aThrottledReadHasTheWholeTimeoutOnceItReachesADisk() throws IOException {
    setRequests(TOP, completed(5).reading(1));
    check();
    clock.advanceSeconds(40); // Longer than the timeout.
    setRequests(PATHS + "sda/", completed(0).reading(1));
    clock.inEachWait(() -> setRequests(TOP, completed(6)));
    assertThat(check()).isEqualTo("Healthy");
  }

  /**
   * Before Linux 6.5, device-mapper counts a request as completed when it starts. That counter and
   * the requests in flight then grow together.
   */
  @Test
  void requestsThatAreCountedAtTheirStartAreNoProgress() throws IOException {
    setRequests(completed(0).reading(1));
    clock.inEachWait(() -> setRequests(completed(++waits).reading(1 + waits)));
    assertThat(check()).contains("MountUnresponsive");
  }

  @Test
  void anIncreaseInTotalRequestTimeCountsAsProgress() throws IOException {
    setRequests(completed(5).reading(1));
    // The count of reads (column 1) stays at 12, but their time (column 4) grows to 1,000 ms.
    // The requests in flight (column 9) drop by one, which alone would be no progress.
    node.write(TOP + "stat", "12 0 96 0 0 0 0 0 12 9 9");
    clock.inEachWait(() -> node.write(TOP + "stat", "12 0 96 1000 0 0 0 0 11 9 9"));
    assertThat(check()).isEqualTo("Healthy");
  }

  @Test
  void countersAreUnsignedAndWrapAround() throws IOException {
    setRequests(completed(-1).reading(1)); // The largest unsigned number.
    clock.inEachWait(() -> setRequests(completed(0).reading(1)));
    assertThat(check()).isEqualTo("Healthy");
  }

  /**
   * The volume itself completes nothing, while sda completes a piece of its request each second.
   */
  @ParameterizedTest
  @CsvSource({
    // readsOnOtherDisk, result
    "0, Healthy",
    "1, MountUnresponsive"
  })
  void aRequestThatIsSplitIsHealthyUnlessADiskIsStuck(int readsOnOtherDisk, String result)
      throws IOException {
    setRequests(TOP, completed(5).reading(1));
    setRequests(PATHS + "sda/", completed(0).reading(1));
    setRequests(PATHS + "sdb/", completed(0).reading(readsOnOtherDisk));
    clock.inEachWait(
        () -> setRequests(PATHS + "sda/", completed(clock.elapsed().toSeconds()).reading(1)));
    assertThat(check()).contains(result);
  }

  @Test
  void theStuckDiskOfAnIdleVolumeIsNotWaitedFor() throws IOException {
    setRequests(MULTIPATH, completed(5).reading(1));
    assertThat(check()).isEqualTo("Healthy");
    assertThat(clock.elapsed()).isZero();
  }

  /**
   * The counters of the disks stand in for the volume's own. So a completion on any disk counts as
   * one of the volume, even while the other disk is stuck.
   */
  @ParameterizedTest
  @ValueSource(strings = {"queue/iostats=0", "stat=0 0 0 0 0 0 0 0 0 0 0"})
  void aDeviceWithoutStatisticsIsJudgedByThoseBelowIt(String change) throws IOException {
    node.change("dm-1/" + change);
    node.write(MULTIPATH + "queue/iostats", "0");
    setRequests(PATHS + "sda/", completed(5).reading(1));
    assertThat(check()).contains("MountUnresponsive");
    clock.advanceSeconds(30); // With the 30 seconds of that check, a minute.
    assertThat(check()).contains("MountHung");
    setRequests(PATHS + "sdb/", completed(1));
    clock.inEachWait(() -> setRequests(PATHS + "sdb/", completed(2)));
    assertThat(check()).isEqualTo("Healthy");
  }

  /**
   * A device has hardware queues if it has the directory "mq". With statistics off, older kernels
   * show the requests in those queues, but count no completions.
   */
  @ParameterizedTest
  @CsvSource({
    // file, result
    "mq/0, Healthy",
    "other, MountUnresponsive"
  })
  void requestsInAHardwareQueueWithoutStatisticsAreNoStall(String file, String result)
      throws IOException {
    for (String device : List.of(TOP, MULTIPATH)) {
      node.write(device + "queue/iostats", "0");
      node.write(device + file, "");
    }
    setRequests(completed(5).reading(1));
    assertThat(check()).contains(result);
  }

  @Test
  void aPartitionUsesTheIostatsSettingOfItsDisk() throws IOException {
    Path partition = node.stage("driver", "partition-offline");
    Path sysfsDir = node.root.resolve("sys/dev/block/8:1").toRealPath();
    node.change("0:0:1:0/state=running"); // Repairs the offline disk of this recording.
    // The disk has a hardware queue without statistics, so a request in flight is no stall.
    node.write(sysfsDir + "/../queue/iostats", "0");
    node.write(sysfsDir + "/../mq/0", "");
    setRequests(sysfsDir + "/", completed(5).reading(1));
    assertThat(text(mounts.check(partition))).isEqualTo("Healthy");
    clock.advanceSeconds(600);
    assertThat(text(mounts.check(partition))).isEqualTo("Healthy");
  }

  @Test
  void aBusyDiskIsHealthyAtItsFirstCompletion() throws IOException {
    setRequests(completed(0).reading(64).writing(64));
    clock.inEachWait(() -> setRequests(completed(++waits).reading(64).writing(64)));
    assertThat(check()).isEqualTo("Healthy");
    assertThat(waits).isOne();
  }

  @Test
  void stuckRequestsDoNotHideALostPath() throws IOException {
    node.change(SDA + "/state=transport-offline");
    setRequests(completed(5).reading(1));
    assertThat(check()).contains("MountUnresponsive", "StoragePathDown");
  }

  /** The disk completes one request every 29 seconds, just within the timeout. */
  @Test
  void aSlowDiskIsHealthy() throws IOException {
    setRequests(completed(0).reading(1));
    clock.inEachWait(() -> setRequests(completed(clock.elapsed().toSeconds() / 29).reading(1)));
    for (int i = 0; i < 4; i++) {
      assertThat(check()).isEqualTo("Healthy");
    }
  }

  @Test
  void idleTimeDoesNotCountTowardAHang() throws IOException {
    clock.advanceSeconds(600);
    setRequests(completed(0).reading(1));
    assertThat(check()).contains("MountUnresponsive");
  }

  /**
   * A suspended device completes no request. So a completion shows that the device has resumed
   * between two samples, and that the second sample sees a new suspension.
   */
  @ParameterizedTest
  @CsvSource({
    // completions, reason
    "0, MountHung",
    "1, MountUnresponsive"
  })
  void progressBetweenTwoSuspensionsEndsTheFirst(int completions, String reason)
      throws IOException {
    node.change("dm-1/dm/suspended=1");
    assertThat(check()).contains("MountUnresponsive", "is suspended");
    clock.advanceSeconds(60);
    setRequests(completed(completions));
    assertThat(check()).contains(reason);
  }

  /** The first sample after the device has resumed ends the pause, and schedules no other. */
  @ParameterizedTest
  @CsvSource({
    // pause, resume
    "dm-1/dm/suspended=1, dm-1/dm/suspended=0",
    // Both disks, SDA and SDB.
    "0:0:0:0/state=blocked; 1:0:0:0/state=blocked, 0:0:0:0/state=running; 1:0:0:0/state=running"
  })
  void twoPausesOfAnIdleVolumeAreNoHang(String pause, String resume) throws IOException {
    node.change(pause);
    assertThat(check()).contains("MountUnresponsive");
    node.change(resume);
    clock.advanceSeconds(120);
    assertThat(clock.scheduledTasks()).as("scheduled samples").isZero();
    node.change(pause);
    assertThat(check()).contains("MountUnresponsive");
  }

  /**
   * While the process is frozen, the device may resume unseen. Only a request that is in flight
   * before and after that gap shows that the device has stayed suspended.
   */
  @ParameterizedTest
  @CsvSource({
    // reads, reason
    "0, MountUnresponsive",
    "1, MountHung"
  })
  void aGapBetweenSamplesCountsOnlyIfARequestStayedInFlight(int reads, String reason)
      throws IOException {
    node.change("dm-1/dm/suspended=1");
    setRequests(completed(5).reading(reads));
    check();
    clock.freezeSeconds(120);
    assertThat(check()).contains(reason);
  }

  /**
   * The checks of blocked paths take almost no time. So the second check comes a minute after the
   * pause began, but only 44 seconds after the longer gap.
   */
  @ParameterizedTest
  @CsvSource({
    // gapSeconds, reason
    "15, MountHung",
    "16, MountUnresponsive"
  })
  void aGapOfMoreThan15SecondsBetweenSamplesRestartsTheMinute(int gapSeconds, String reason)
      throws IOException {
    setBothPaths("blocked");
    check();
    clock.freezeSeconds(gapSeconds);
    clock.advanceSeconds(60 - gapSeconds);
    assertThat(check()).contains(reason);
  }

  /**
   * The checks of blocked paths take almost no time. So the second check comes a minute after the
   * first pause began, and finds a hang unless a sample has seen the recovery.
   */
  @ParameterizedTest
  @CsvSource({
    // recoverySeconds, reason
    "4, MountHung",
    "5, MountUnresponsive"
  })
  void aRecoveryBetweenChecksIsSeenIfItLastsFiveSeconds(int recoverySeconds, String reason)
      throws IOException {
    setBothPaths("blocked");
    check();
    setBothPaths("running");
    clock.advanceSeconds(recoverySeconds);
    setBothPaths("blocked");
    clock.advanceSeconds(60 - recoverySeconds);
    assertThat(check()).contains(reason);
  }

  @ParameterizedTest
  @CsvSource({
    // faultMillis, result
    "249, Healthy",
    "251, StoragePathDown"
  })
  void aNewFaultIsReportedIfItLastsAQuarterOfASecond(int faultMillis, String result)
      throws IOException {
    node.change(SDA + "/state=offline");
    clock.inEachWait(() -> {
      if (clock.elapsed().toMillis() >= faultMillis) {
        node.change(SDA + "/state=running");
      }
    });
    assertThat(check()).contains(result);
  }

  @Test
  void aNewRequestAfterAGapBetweenSamplesDoesNotProveAHang() throws IOException {
    node.change("dm-1/dm/suspended=1");
    check();
    clock.freezeSeconds(120);
    setRequests(completed(0).reading(1));
    assertThat(check()).contains("MountUnresponsive");
  }

  @Test
  void theRequestsOfOtherVolumesDoNotEndASuspension() throws IOException {
    node.change("dm-1/dm/suspended=1");
    clock.inEachWait(() -> setRequests(PATHS + "sda/", completed(++waits)));
    assertThat(check()).contains("MountUnresponsive");
  }

  /**
   * Linux 6.12 counts queued requests in the file "stat", but not in "inflight", which tells reads
   * from writes. The check then assumes that they are reads.
   */
  @Test
  void requestsThatAMultipathDeviceQueuesMayBeReads() throws IOException {
    setRequests(completed(5).reading(1));
    node.change("inflight=0 0"); // On every device.
    assertThat(check()).contains("MountUnresponsive");
  }

  @Test
  void aPausedDeviceIsSampledByOneTimerForAnHour() throws IOException {
    setBothPaths("blocked");
    check();
    check(); // Must not start a second timer.
    // Ten seconds before the hour ends, and ten seconds after.
    clock.advanceSeconds(3590);
    assertThat(clock.scheduledTasks()).as("scheduled samples").isOne();
    clock.advanceSeconds(20);
    assertThat(clock.scheduledTasks()).as("scheduled samples").isZero();
  }

  @Test
  void aSuspensionThatEndsWithinTheTimeoutIsHealthy() throws IOException {
    node.change("dm-0/dm/suspended=1");
    // The device resumes in the hundredth wait between two samples. A wait takes at most 250 ms,
    // so that is within 25 seconds.
    clock.inEachWait(() -> node.change("dm-0/dm/suspended=" + (++waits < 100 ? 1 : 0)));
    assertThat(check()).isEqualTo("Healthy");
  }

  /** A device without a path may fail each request at once, and counts that as completed. */
  @ParameterizedTest
  @CsvSource({
    // device, reason
    TOP + ", MountHung",
    PATHS + "sda/, MountUnresponsive"
  })
  void whileAllPathsAreDownOnlyACompletionOnAPathIsProgress(String device, String reason)
      throws IOException {
    setBothPaths("blocked");
    assertThat(check()).contains("MountUnresponsive", "2 of 2 paths");
    clock.advanceSeconds(60);
    node.write(device + "stat", "99"); // The first counter is that of completed reads.
    assertThat(check()).contains(reason);
  }

  @Test
  void aCounterThatCannotBeReadIsUnknownAndHidesNoFault() throws IOException {
    node.write(TOP + "stat", "many");
    assertThat(check()).matches("Unknown/MountCheckFailed: .*-lv in /sys: stat is not a list.*");
    node.change(SDA + "/state=offline");
    assertThat(check()).contains("Degraded/StoragePathDown", "MountCheckFailed");
  }

  @Test
  void aDiskWhoseCounterCannotBeReadHidesNoStall() throws IOException {
    setRequests(completed(5).reading(1));
    node.write(PATHS + "sda/stat", "many");
    assertThat(check()).contains("Degraded/MountUnresponsive", "MountCheckFailed");
  }

  @Test
  void aDiskWhoseStateCannotBeReadHidesNoOtherDisk() throws Exception {
    // A directory cannot be read as a file.
    Files.createDirectory(node.root.resolve(PATHS + "sdb/device/access_state"));
    node.change(SDA + "/state=transport-offline");
    assertThat(check()).contains("Degraded/StoragePathDown", "cannot read the state of sdb");
    assertThat(text(mounts.storageOf("driver").get(new HealthRequest("", "", "", Map.of()))))
        .contains("StoragePathDown", "StoragePathsUnknown");
  }
}
