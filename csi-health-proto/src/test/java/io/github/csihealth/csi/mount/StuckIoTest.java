package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.RecordedNode.text;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The kernel's counters, on LVM over a multipath device with two working paths. */
class StuckIoTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String TOP = "sys/devices/virtual/block/dm-1/";
  private static final String PATHS = "sys/devices/virtual/block/dm-0/slaves/";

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
    commands("sda", 0, 0);
    commands("sdb", 0, 0);
    assertThat(check()).isEqualTo("Healthy");
    assertThat(node.elapsed()).isZero();
  }

  private void requests(long completed, int reads, int writes) throws IOException {
    node.write(TOP + "stat", "  7 0 56 1   %d 0 8 1   %d 9 9".formatted(completed, reads + writes));
    node.write(TOP + "inflight", "  " + reads + "   " + writes);
  }

  private void commands(String path, int accepted, int rejected) throws IOException {
    node.write(PATHS + path + "/device/iodone_cnt", "0x%x".formatted(accepted + rejected));
    node.write(PATHS + path + "/device/ioerr_cnt", "0x%x".formatted(rejected));
  }

  private void rejectOnBothPaths() throws IOException {
    count++;
    commands("sda", 0, count);
    commands("sdb", 0, count);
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

  @Test
  void writesAloneDoNotShowThatReadsHang() throws IOException {
    requests(5, 0, 2);
    check();
    node.advance(600);
    assertThat(check()).startsWith("Degraded/MountUnresponsive: writes");
  }

  @Test
  void aLoadedDiskIsHealthyAtItsFirstCompletion() throws IOException {
    requests(0, 64, 64);
    node.inEachWait = () -> requests(++count, 64, 64);
    assertThat(check()).isEqualTo("Healthy");
    assertThat(count).isOne();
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

  @Test
  void aSuspensionThatEndsWithinTheTimeoutIsHealthy() throws IOException {
    node.change("dm-0/dm/suspended=1");
    node.inEachWait = () -> node.change("dm-0/dm/suspended=" + (++count < 100 ? 1 : 0));
    assertThat(check()).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @CsvSource({"'', MountHung", "sda/, MountUnresponsive"})
  void withoutAPathOnlyARequestThatAPathCompletedIsProgress(String path, String reason)
      throws IOException {
    node.change("[01]:0:0:0/state=blocked");
    assertThat(check()).contains("MountUnresponsive", "2 of 2 paths");
    node.advance(60);
    node.write(path.isEmpty() ? TOP + "stat" : PATHS + path + "stat", "99");
    assertThat(check()).contains(reason);
  }

  @Test
  void pathsThatRejectEveryCommandAreFoundWhileTheVolumeIsIdle() throws IOException {
    rejectOnBothPaths();
    node.inEachWait = this::rejectOnBothPaths;
    assertThat(check()).matches("Degraded/MountUnresponsive: all paths of .* reject commands");
    node.advance(30);
    assertThat(check()).contains("MountHung");
    commands("sda", 1, count);
    assertThat(check()).isEqualTo("Healthy");
  }

  @ParameterizedTest
  @ValueSource(strings = {"once", "one path", "standby", "some are accepted"})
  void otherErrorsOfPathsAreNoFault(String errors) throws IOException {
    rejectOnBothPaths();
    node.write(PATHS + "sdb/device/access_state", errors.equals("standby") ? errors : "");
    node.inEachWait =
        () -> {
          switch (errors) {
            case "one path" -> commands("sda", 0, ++count);
            case "standby" -> rejectOnBothPaths();
            case "some are accepted" -> {
              rejectOnBothPaths();
              commands("sda", count, count);
            }
            default -> {}
          }
        };
    assertThat(check()).isEqualTo("Healthy");
    node.advance(600);
    assertThat(check()).isEqualTo("Healthy");
  }

  @Test
  void countersThatCannotBeReadAreUnknown() throws IOException {
    node.write(TOP + "stat", "many");
    assertThat(check()).contains("MountCheckFailed", "stat of dm-1");
  }
}
