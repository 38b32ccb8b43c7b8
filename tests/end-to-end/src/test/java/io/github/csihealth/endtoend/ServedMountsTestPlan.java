package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The mount checks on a {@link ScriptedFuse} at {@code v}, which plays clients that no test can
 * run. The shell commands are functions of {@code src/test/resources/disks.sh}. {@code script v
 * RULE} sets the rule of the daemon, and {@code script v} clears it. The daemon logs its requests
 * to {@code v.log}, and {@code : >v.log} empties that file.
 */
@Isolated("a node that starts meanwhile would copy the mounts")
class ServedMountsTestPlan {

  private final MountHealth probing = MountHealth.defaults().withWriteProbe();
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

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    // rule, reason if the mount worked before, reason if it has failed from the start
    ".* EACCES, MountAccessLost, MountCheckFailed",
    ".* EAGAIN, MountAccessLost, MountCheckFailed",
    ".* EKEYEXPIRED, MountAccessLost, MountCheckFailed",
    ".* ENOENT, MountSourceDeleted, MountSourceDeleted",
    "opendir EACCES, MountAccessLost, ''",
    "statfs EIO, FilesystemErrors, MountCheckFailed",
    "statfs ENOTCONN, MountDisconnected, MountDisconnected",
    "statfs ENOSYS, '', ''",
    "create EROFS, FilesystemReadOnly, ''",
    "create EACCES, WriteProbeFailed, ''",
    "write ENOSPC, WriteProbeFailed, WriteProbeFailed",
    "write EBADE, WriteProbeFailed, MountCheckFailed",
    "full, VolumeFull, VolumeFull"
  })
  void whatWorkedBeforeAndFailsNowIsAFault(String rule, String afterWorking, String fromTheStart) {
    disks.run("scripted_fuse v ceph-fuse");
    assertThat(reasons(probing.check(volume))).isEmpty();
    disks.run("script v \"$1\"", rule);
    assertThat(reasons(probing.check(volume))).isEqualTo(afterWorking);
    assertThat(reasons(MountHealth.defaults().withWriteProbe().check(volume)))
        .isEqualTo(fromTheStart);
    disks.run("script v");
    assertThat(reasons(probing.check(volume))).isEmpty();
  }

  @Test
  void aLinkIntoAnEvictedClientHasLostAccessToo() {
    disks.run("scripted_fuse v ceph-fuse; : >v/file; ln -s v/file link");
    assertThat(reasons(probing.check(disks.path("link")))).isEmpty();
    disks.run("script v '.* EACCES'");
    assertThat(reasons(probing.check(disks.path("link")))).isEqualTo("MountAccessLost");
  }

  @Test
  void aDaemonThatStillServesADeletedDirectoryHasLostItsSource() {
    disks.run("fuse v 0");
    assertThat(reasons(probing.check(volume))).isEmpty();
    disks.run("rmdir v.source");
    assertThat(reasons(probing.check(volume))).isEqualTo("MountSourceDeleted");
  }

  @Test
  void aCallThatAlwaysFailsAfterTheTimeoutIsMoreThanSlow() {
    MountHealth impatient = MountHealth.defaults().withTimeout(Duration.ofMillis(300));
    disks.run("scripted_fuse v share; script v 'getattr EHOSTDOWN 1000'");
    eventually("the error counts", () -> MountFault.DISCONNECTED.isIn(impatient.check(volume)));
    assertThat(reasons(impatient.check(volume))).isEqualTo("MountDisconnected");
    disks.run("script v");
    eventually("it clears", () -> impatient.check(volume).isHealthy());
  }

  @Test
  void thePodsOfAVolumeShareOneStatfsAndOneProbe() {
    disks.run(
        "scripted_fuse v share; for n in {1..20}; do bind v pod$n; done; bind v pod0 ro; : >v.log");
    List<Path> pods = IntStream.rangeClosed(0, 20).mapToObj(n -> disks.path("pod" + n)).toList();
    assertThat(probing.checkAll(pods).values()).allMatch(VolumeHealthReport::isHealthy);
    assertThat(requests()).containsOnlyOnce("statfs", "create");
  }

  @ParameterizedTest
  @CsvSource({
    // source of the mount, file system type
    "blobfuse2, fuse",
    "mountpoint-s3, fuse",
    "bucket, fuse.gcsfuse",
    "s3:bucket, fuse.rclone"
  })
  void anObjectStoreIsNeitherProbedNorFull(String source, String type) {
    disks.run("scripted_fuse v \"$1\" \"$2\"; script v full; : >v.log", source, type);
    assertThat(reasons(probing.check(volume))).isEmpty();
    assertThat(requests()).containsOnlyOnce("statfs").doesNotContain("create");
  }

  @Test
  void theProbeLeavesOneFileAtMostAlsoAfterARestart() {
    disks.run("scripted_fuse v bucket; script v 'unlink EPERM'");
    for (MountHealth checks : List.of(probing, probing, MountHealth.defaults().withWriteProbe())) {
      assertThat(checks.check(volume).unknownConditions())
          .singleElement()
          .asString()
          .contains("the write probe has stopped: cannot delete .csi-health-probe-");
    }
    assertThat(requests()).containsOnlyOnce("create");
    disks.run("script v");
    assertThat(reasons(probing.check(volume))).isEmpty();
  }

  private List<String> requests() {
    return disks.run("cat v.log").lines().toList();
  }

  private static String reasons(VolumeHealthReport report) {
    return Stream.concat(report.faults().stream(), report.unknownConditions().stream())
        .map(VolumeHealthCondition::reason)
        .collect(Collectors.joining(" "));
  }
}
