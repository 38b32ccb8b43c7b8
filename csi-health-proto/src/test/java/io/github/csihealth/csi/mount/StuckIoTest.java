package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.RecordedNode.text;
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
 * paths.
 */
@EnabledOnOs(OS.LINUX)
class StuckIoTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String TOP = "sys/devices/virtual/block/dm-1/";
  private static final String MULTIPATH = "sys/devices/virtual/block/dm-0/";
  private static final String PATHS = MULTIPATH + "slaves/";

  private RecordedNode node;
  private MountHealth mounts;
  private Path volume;
  private int count;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    node = new RecordedNode(folder);
    mounts = node.checks(TIMEOUT);
    volume = node.stage("driver", "multipath-under-lvm");
    node.change("0:0:0:0/state=running; session2./state=LOGGED_IN");
    requests(0, 0, 0);
    node.write(TOP + "queue/iostats", "1");
    assertThat(check()).isEqualTo("Healthy");
    assertThat(node.elapsed()).isZero();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  /** Sets the requests of the volume, which have gone down to its multipath device. */
  private void requests(long completed, int reads, int writes) throws IOException {
    requests(TOP, completed, reads, writes);
    requests(MULTIPATH, completed, reads, writes);
  }

  /**
   * Writes a device's counters in the formats of the kernel's part_stat_show and
   * part_inflight_show.
   */
  private void requests(String device, long completed, int reads, int writes) throws IOException {
    long[] stat = {7, 0, 56, 1, completed, 0, 8, 1, reads + writes, 9, 9, 0, 0, 0, 0, 0, 0};
    node.write(
        device + "stat",
        LongStream.of(stat)
            .mapToObj(number -> "%8s".formatted(Long.toUnsignedString(number)))
            .collect(Collectors.joining(" ", "", "\n")));
    node.write(device + "inflight", "%8s %8s\n".formatted(reads, writes));
  }

  @CanIgnoreReturnValue
  private String check() {
    return text(mounts.check(volume));
  }

  @Test
  void requestsThatDoNotCompleteAreUnresponsiveAndThenHung() throws IOException {
    requests(5, 1, 2);
    assertThat(check()).matches("Degraded/MountUnresponsive: requests to .*-lv are in flight.*");
    assertThat(node.elapsed()).isBetween(TIMEOUT, TIMEOUT.plusSeconds(1));
    node.advance(28);
    assertThat(check()).contains("MountUnresponsive");
    node.advance(2);
    assertThat(check()).startsWith("Inaccessible/MountHung");
    assertThat(mounts.inspectAll(List.of(volume)).get(volume).isStuck()).isFalse();
    requests(8, 0, 0);
    assertThat(check()).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @CsvSource({"4900, Healthy", "5300, MountUnresponsive"})
  void byDefaultAReadMayTakeFiveSeconds(int millis, String result) throws IOException {
    mounts = node.checks();
    requests(5, 1, 0);
    node.inEachWait =
        () -> {
          if (node.elapsed().toMillis() >= millis) {
            requests(6, 0, 0);
          }
        };
    assertThat(check()).contains(result);
  }

  @Test
  void writesAloneAreHealthyForAMinuteAndThenDegraded() throws IOException {
    requests(5, 0, 2);
    assertThat(check()).isEqualTo("Healthy");
    assertThat(node.elapsed()).isLessThan(Duration.ofSeconds(1));
    node.advance(58);
    assertThat(check()).isEqualTo("Healthy");
    node.advance(2);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: writes");
    node.advance(600);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: writes");
  }

  @Test
  void aReadBehindStuckWritesIsTimedFromItsOwnStart() throws IOException {
    requests(5, 0, 2);
    check();
    node.advance(600);
    requests(5, 1, 2);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: requests");
    node.advance(30);
    assertThat(check()).contains("MountHung");
  }

  @Test
  void aReadThatHasReachedNoDiskIsHealthyForAMinuteAndThenDegraded() throws IOException {
    requests(TOP, 5, 1, 0);
    assertThat(check()).isEqualTo("Healthy");
    node.advance(58);
    assertThat(check()).isEqualTo("Healthy");
    node.advance(2);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: requests");
    node.advance(600);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: requests");
  }

  @Test
  void aThrottledReadHasTheWholeTimeoutOnceItReachesADisk() throws IOException {
    requests(TOP, 5, 1, 0);
    check();
    node.advance(40);
    requests(PATHS + "sda/", 0, 1, 0);
    node.inEachWait = () -> requests(TOP, 6, 0, 0);
    assertThat(check()).isEqualTo("Healthy");
  }

  @Test
  void requestsThatAreCountedAtTheirStartAreNoProgress() throws IOException {
    requests(0, 1, 0);
    node.inEachWait = () -> requests(++count, 1 + count, 0);
    assertThat(check()).contains("MountUnresponsive");
  }

  @Test
  void anIncreaseInTotalRequestTimeCountsAsProgress() throws IOException {
    requests(5, 1, 0);
    node.write(TOP + "stat", "12 0 96 0 0 0 0 0 12 9 9");
    node.inEachWait = () -> node.write(TOP + "stat", "12 0 96 1000 0 0 0 0 11 9 9");
    assertThat(check()).isEqualTo("Healthy");
  }

  @Test
  void countersAreUnsignedAndWrapAround() throws IOException {
    requests(-1, 1, 0);
    node.inEachWait = () -> requests(0, 1, 0);
    assertThat(check()).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @CsvSource({"0, Healthy", "1, MountUnresponsive"})
  void aRequestThatIsSplitIsHealthyUnlessADiskIsStuck(int onOtherDisk, String result)
      throws IOException {
    requests(TOP, 5, 1, 0);
    requests(PATHS + "sda/", 0, 1, 0);
    requests(PATHS + "sdb/", 0, onOtherDisk, 0);
    node.inEachWait = () -> requests(PATHS + "sda/", node.elapsed().toSeconds(), 1, 0);
    assertThat(check()).contains(result);
  }

  @Test
  void theStuckDiskOfAnIdleVolumeIsNotWaitedFor() throws IOException {
    requests(MULTIPATH, 5, 1, 0);
    assertThat(check()).isEqualTo("Healthy");
    assertThat(node.elapsed()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"queue/iostats=0", "stat=0 0 0 0 0 0 0 0 0 0 0"})
  void aDeviceWithoutStatisticsIsJudgedByThoseBelowIt(String change) throws IOException {
    node.change("dm-1/" + change);
    node.write(MULTIPATH + "queue/iostats", "0");
    requests(PATHS + "sda/", 5, 1, 0);
    assertThat(check()).contains("MountUnresponsive");
    node.advance(30);
    assertThat(check()).contains("MountHung");
    requests(PATHS + "sdb/", 1, 0, 0);
    node.inEachWait = () -> requests(PATHS + "sdb/", 2, 0, 0);
    assertThat(check()).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @CsvSource({"mq/0, Healthy", "other, MountUnresponsive"})
  void requestsInAHardwareQueueWithoutStatisticsAreNoStall(String file, String result)
      throws IOException {
    for (String device : List.of(TOP, MULTIPATH)) {
      node.write(device + "queue/iostats", "0");
      node.write(device + file, "");
    }
    requests(5, 1, 0);
    assertThat(check()).contains(result);
  }

  @Test
  void aPartitionUsesTheIostatsSettingOfItsDisk() throws IOException {
    Path partition = node.stage("driver", "partition-offline");
    Path home = node.root.resolve("sys/dev/block/8:1").toRealPath();
    node.change("0:0:1:0/state=running");
    node.write(home + "/../queue/iostats", "0");
    node.write(home + "/../mq/0", "");
    requests(home + "/", 5, 1, 0);
    assertThat(text(mounts.check(partition))).isEqualTo("Healthy");
    node.advance(600);
    assertThat(text(mounts.check(partition))).isEqualTo("Healthy");
  }

  @Test
  void aBusyDiskIsHealthyAtItsFirstCompletion() throws IOException {
    requests(0, 64, 64);
    node.inEachWait = () -> requests(++count, 64, 64);
    assertThat(check()).isEqualTo("Healthy");
    assertThat(count).isOne();
  }

  @Test
  void stuckRequestsDoNotHideALostPath() throws IOException {
    node.change("0:0:0:0/state=transport-offline");
    requests(5, 1, 0);
    assertThat(check()).contains("MountUnresponsive", "StoragePathDown");
  }

  @Test
  void aSlowDiskIsHealthy() throws IOException {
    requests(0, 1, 0);
    node.inEachWait = () -> requests(node.elapsed().toSeconds() / 29, 1, 0);
    for (int i = 0; i < 4; i++) {
      assertThat(check()).isEqualTo("Healthy");
    }
  }

  @Test
  void timeWithoutRequestsIsNoStall() throws IOException {
    node.advance(600);
    requests(0, 1, 0);
    assertThat(check()).contains("MountUnresponsive");
  }

  @ParameterizedTest
  @CsvSource({"0, MountHung", "1, MountUnresponsive"})
  void progressBetweenTwoSuspensionsEndsTheFirst(int completed, String reason) throws IOException {
    node.change("dm-1/dm/suspended=1");
    assertThat(check()).contains("MountUnresponsive", "is suspended");
    node.advance(60);
    requests(completed, 0, 0);
    assertThat(check()).contains(reason);
  }

  @ParameterizedTest
  @CsvSource({"dm-1/dm/suspended=, 1, 0", "[01]:0:0:0/state=, blocked, running"})
  void twoPausesOfAnIdleVolumeAreNoHang(String file, String paused, String resumed)
      throws IOException {
    node.change(file + paused);
    assertThat(check()).contains("MountUnresponsive");
    node.change(file + resumed);
    node.advance(120);
    assertThat(node.scheduledTasks()).isZero();
    node.change(file + paused);
    assertThat(check()).contains("MountUnresponsive");
  }

  @ParameterizedTest
  @CsvSource({"0, MountUnresponsive", "1, MountHung"})
  void aGapBetweenSamplesCountsOnlyIfARequestStayedInFlight(int reads, String reason)
      throws IOException {
    node.change("dm-1/dm/suspended=1");
    requests(5, reads, 0);
    check();
    node.freeze(120);
    assertThat(check()).contains(reason);
  }

  @ParameterizedTest
  @CsvSource({"15, MountHung", "16, MountUnresponsive"})
  void aGapOfMoreThan15SecondsBetweenSamplesRestartsTheMinute(int gap, String reason)
      throws IOException {
    node.change("[01]:0:0:0/state=blocked");
    check();
    node.freeze(gap);
    node.advance(60 - gap);
    assertThat(check()).contains(reason);
  }

  @ParameterizedTest
  @CsvSource({"4, MountHung", "5, MountUnresponsive"})
  void aRecoveryBetweenChecksIsSeenIfItLastsFiveSeconds(int recovery, String reason)
      throws IOException {
    node.change("[01]:0:0:0/state=blocked");
    check();
    node.change("[01]:0:0:0/state=running");
    node.advance(recovery);
    node.change("[01]:0:0:0/state=blocked");
    node.advance(60 - recovery);
    assertThat(check()).contains(reason);
  }

  @ParameterizedTest
  @CsvSource({"249, Healthy", "251, StoragePathDown"})
  void aNewFaultIsReportedIfItLastsAQuarterOfASecond(int millis, String result) throws IOException {
    node.change("0:0:0:0/state=offline");
    node.inEachWait =
        () -> {
          if (node.elapsed().toMillis() >= millis) {
            node.change("0:0:0:0/state=running");
          }
        };
    assertThat(check()).contains(result);
  }

  @Test
  void aNewRequestAfterAGapBetweenSamplesDoesNotProveAHang() throws IOException {
    node.change("dm-1/dm/suspended=1");
    check();
    node.freeze(120);
    requests(0, 1, 0);
    assertThat(check()).contains("MountUnresponsive");
  }

  @Test
  void theRequestsOfOtherVolumesDoNotEndASuspension() throws IOException {
    node.change("dm-1/dm/suspended=1");
    node.inEachWait = () -> requests(PATHS + "sda/", ++count, 0, 0);
    assertThat(check()).contains("MountUnresponsive");
  }

  /** Linux 6.12 counts queued requests in stat, but not in inflight. */
  @Test
  void requestsThatAMultipathDeviceQueuesMayBeReads() throws IOException {
    requests(5, 1, 0);
    node.change("inflight=0 0");
    assertThat(check()).contains("MountUnresponsive");
  }

  @Test
  void aQueuingDeviceIsSampledByOneTimerForAnHour() throws IOException {
    node.change("[01]:0:0:0/state=blocked");
    check();
    check();
    node.advance(3590);
    assertThat(node.scheduledTasks()).isOne();
    node.advance(20);
    assertThat(node.scheduledTasks()).isZero();
  }

  @Test
  void aSuspensionThatEndsWithinTheTimeoutIsHealthy() throws IOException {
    node.change("dm-0/dm/suspended=1");
    node.inEachWait = () -> node.change("dm-0/dm/suspended=" + (++count < 100 ? 1 : 0));
    assertThat(check()).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @CsvSource({"'', MountHung", "sda/, MountUnresponsive"})
  void whileAllPathsAreDownOnlyACompletionOnAPathIsProgress(String path, String reason)
      throws IOException {
    node.change("[01]:0:0:0/state=blocked");
    assertThat(check()).contains("MountUnresponsive", "2 of 2 paths");
    node.advance(60);
    node.write(path.isEmpty() ? TOP + "stat" : PATHS + path + "stat", "99");
    assertThat(check()).contains(reason);
  }

  @Test
  void aCounterThatCannotBeReadIsUnknownAndHidesNoFault() throws IOException {
    node.write(TOP + "stat", "many");
    assertThat(check()).matches("Unknown/MountCheckFailed: .*-lv in /sys: stat is not a list.*");
    node.change("0:0:0:0/state=offline");
    assertThat(check()).contains("Degraded/StoragePathDown", "MountCheckFailed");
  }

  @Test
  void aDiskWhoseCounterCannotBeReadHidesNoStall() throws IOException {
    requests(5, 1, 0);
    node.write(PATHS + "sda/stat", "many");
    assertThat(check()).contains("Degraded/MountUnresponsive", "MountCheckFailed");
  }

  @Test
  void aDiskWhoseStateCannotBeReadHidesNoOtherDisk() throws Exception {
    Files.createDirectory(node.root.resolve(PATHS + "sdb/device/access_state"));
    node.change("0:0:0:0/state=transport-offline");
    assertThat(check()).contains("Degraded/StoragePathDown", "cannot read the state of sdb");
    assertThat(text(mounts.storageOf("driver").get(new HealthRequest("", "", "", Map.of()))))
        .contains("StoragePathDown", "StoragePathsUnknown");
  }
}
