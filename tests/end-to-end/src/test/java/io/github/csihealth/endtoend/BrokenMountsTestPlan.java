package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The mount checks at their default settings, on real file systems. Each is mounted on {@code v}.
 * The shell commands are functions of {@code src/test/resources/disks.sh}.
 */
@Isolated("a node that starts meanwhile would copy the mounts, and keep a broken superblock alive")
class BrokenMountsTestPlan {

  private static final int EXIT_UNHEALTHY = 13;
  private static final int EXIT_HEALTH_UNKNOWN = 14;
  private static final String AS_NOBODY = "setpriv --reuid=65534 ";

  private final MountHealth mounts = MountHealth.defaults();
  private final MountHealth probing = mounts.withWriteProbe();
  private Disks disks;
  private Path volume;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    disks = new Disks(folder);
    volume = disks.path("v");
  }

  @AfterEach
  void close() {
    disks.close();
  }

  @ParameterizedTest(name = "{0}; {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # setup | fault | reason | repair
          disk v ext4 errors=remount-ro | exhaust_pool v | FilesystemReadOnly | repair v
          disk v ext4 | shut_down v | FilesystemShutDown | repair v
          disk v ext4 errors=continue | ext4_error v | FilesystemErrors | repair v
          disk v ext4 | fill v | VolumeFull | rm v/filler; sync -f v
          disk v xfs | fill v | VolumeFull | rm v/filler; repair v
          disk v btrfs | fill v | VolumeFull | rm v/filler; sync -f v
          disk v xfs | shut_down v | FilesystemUnreadable | repair v
          disk v btrfs | exhaust_pool v | FilesystemReadOnly | repair v
          disk v btrfs; bind v reader ro | exhaust_pool v | FilesystemReadOnly | umount reader; repair v
          disk a ext4; bind a v | shut_down a | FilesystemShutDown | umount v; repair a; bind a v
          fuse v | kill_daemon v | MountDisconnected | umount v; fuse v
          disk a ext4; overlay a v | shut_down a | FilesystemShutDown | umount v; repair a; overlay a v
          mirror v | truncate --size=0 v.2 | RaidDegraded | umount v; memory v
          fuse v | signal STOP v | MountUnresponsive | signal CONT v
          memory v | failing_fuse v ESTALE | MountStale | umount -cil v
          memory v | failing_fuse v EHOSTDOWN | MountDisconnected | umount -cil v
          bind a v | rmdir a | MountSourceDeleted | umount v; bind a v
          disk v ext4 | umount v | MountMissing | mount v.pool/image v
          device d image 32M; format d v | resize d image 0 | BlockDeviceMissing | umount v; disk v ext4
          device v image | umount v | BlockDeviceMissing | mount --bind "$(<v.loop)" v
          device v image | resize v image 0 | BlockDeviceMissing | resize v image 1M
          disk a xfs; device v a/image | shut_down a | BlockDeviceUnreadable | detach v; device v image
          """)
  void aFaultIsFoundWithoutWritingAndClears(
      String setup, String fault, String reason, String repair) {
    disks.run(setup);
    assertThat(reasons(mounts)).isEmpty();
    disks.run(fault);
    assertThat(reasons(mounts)).contains(reason);
    assertThat(reasons(probing)).contains(reason);
    disks.run(repair);
    eventually("it is healthy", () -> reasons(mounts).isEmpty() && reasons(probing).isEmpty());
  }

  @ParameterizedTest(name = "{0}; {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # setup | fault | repair
          disk v xfs | exhaust_pool v | repair v
          memory v nr_inodes=3 | touch v/1 v/2 | rm v/1
          """)
  void theWriteProbeFindsTheRest(String setup, String fault, String repair) {
    disks.run(setup);
    // An earlier probe would provision blocks that the next one can reuse, as the manual warns.
    assertThat(reasons(mounts)).isEmpty();
    disks.run(fault);
    // XFS also shuts down if its log is the first to hit the exhausted pool.
    assertThat(reasons(probing)).containsAnyOf("WriteProbeFailed", "FilesystemUnreadable");
    disks.run(repair);
    assertThat(reasons(probing)).isEmpty();
    assertThat(disks.run("ls -A v")).doesNotContain("probe");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "disk v ext4 strictatime",
        "disk v ext3",
        "disk v xfs",
        "disk v btrfs",
        "fuse v",
        "memory v size=0",
        "memory v size=256k",
        "mkdir v; mount -t ramfs '' v",
        "disk v ext4 ro",
        "disk a ext4; fill a; bind a v ro",
        "disk a ext4 ro; bind a v; mount -o remount,bind,rw v",
        "mkdir a b v; mount -t overlay -o lowerdir=a:b overlay v",
        "disk v ext4; shut_down v; memory v",
        "memory v; bind v v; bind v v",
        "memory $'a b\\\\040\\t\\n\\r#'; ln -s a* v",
        "memory a; mkdir a/data; ln -s a/data v"
      })
  void aHealthyMountIsNeitherFlaggedNorChanged(String setup) {
    disks.run(setup);
    String files = disks.run("ls -A v/");
    String times = disks.run("stat -c '%x %y %z' v/");
    assertThat(reasons(mounts)).isEmpty();
    assertThat(disks.run("stat -c '%x %y %z' v/")).isEqualTo(times);
    assertThat(reasons(probing)).isEmpty();
    assertThat(disks.run("ls -A v/")).isEqualTo(files);
    disks.run("[ -L v ] || umount v"); // Fails if a check has left a file open.
  }

  @Test
  void theWriteProbeDoesNotFlagAReadOnlySnapshot() {
    disks.run("disk a btrfs; btrfs subvolume snapshot -r a a/snapshot; bind a/snapshot v");
    assertThat(reasons(mounts)).isEmpty();
    assertThat(reasons(probing)).isEmpty();
    assertThat(reasons(probing.withAccess(path -> VolumeAccess.READ_WRITE)))
        .containsExactly("FilesystemReadOnly");
  }

  @Test
  void aReadOnlyDeviceIsAFaultOnlyIfItIsMeantToBeWritable() {
    disks.run("device v image; blockdev --setro v");
    try {
      assertThat(reasons(mounts)).isEmpty();
      assertThat(reasons(mounts.withAccess(path -> VolumeAccess.READ_WRITE)))
          .containsExactly("FilesystemReadOnly");
    } finally {
      disks.run("blockdev --setrw v"); // The flag outlives the loop device's file.
    }
  }

  @Test
  void aHungMountHoldsOneThreadAndCanBeReplaced() {
    disks.run("fuse v; memory other; ln -s v alias; mkdir v/a; ln -s v/a inner; signal STOP v");
    for (int i = 0; i < 100; i++) {
      assertThat(reasons(mounts)).containsExactly("MountUnresponsive");
      assertThat(mounts.check(disks.path("alias")).isHealthy()).isFalse();
      assertThat(mounts.check(disks.path("inner")).isHealthy()).isFalse();
      assertThat(mounts.check(disks.path("v/b/" + i)).isHealthy()).isFalse();
      assertThat(mounts.check(disks.path("other")).isHealthy()).isTrue();
    }
    assertThat(Thread.getAllStackTraces().values())
        .as("the threads that are stuck in a check")
        .filteredOn(stack -> Arrays.toString(stack).contains("PathCheck"))
        .hasSize(1);
    disks.run("umount -cil \"$PWD/v\"; memory v");
    assertThat(reasons(mounts)).isEmpty();
  }

  @Test
  void theCommandExitsWhileAMountHangsAndIsUnknownWithoutPermission() {
    disks.run("disk data ext4; shut_down data"); // First, since xfs_io looks at every mount.
    disks.run(
        "cp \"$1\" monitor.jar; chmod a+r monitor.jar; memory ok mode=700; fuse v; signal STOP v",
        Path.of("../health-monitor/target/health-monitor.jar").toAbsolutePath());
    String check = "java -XX:-UsePerfData -jar monitor.jar check %s || echo exit $?";
    assertThat(disks.run(check.formatted("--write-probe ok")))
        .contains("Healthy")
        .doesNotContain("exit");
    // The output lists the file system, and below it the loop device.
    assertThat(disks.run(check.formatted("data")))
        .containsPattern("data +data +ext4 +ext4 has shut down.*\\n +`-loop[0-9]+ +disk\\n");
    assertThat(disks.run(check.formatted("v ok")))
        .contains("MountUnresponsive", "Healthy", "exit " + EXIT_UNHEALTHY);
    assertThat(disks.run(AS_NOBODY + check.formatted("ok")))
        .contains("Unknown", "Permission denied", "exit " + EXIT_HEALTH_UNKNOWN);
  }

  private List<String> reasons(MountHealth checks) {
    VolumeHealthReport report = checks.check(volume);
    return report.isUnknown()
        ? List.of(report.toString())
        : report.faults().stream().map(VolumeHealthCondition::reason).toList();
  }
}
