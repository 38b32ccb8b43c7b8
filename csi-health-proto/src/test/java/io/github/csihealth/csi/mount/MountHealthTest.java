package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The checks on ordinary folders, with a mount table and a sysfs that the test writes. */
@EnabledOnOs(OS.LINUX)
class MountHealthTest {

  private static final String MOUNTED = "2 1 8:1 / @ rw - xfs /dev/sda1 rw";

  private final AtomicLong millis = new AtomicLong();
  private final Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  private Path root;
  private Path volume;
  private MountHealth mounts;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    root = folder.toRealPath();
    volume = Files.createDirectories(root.resolve("pod/volume"));
    var time =
        new Time() {
          @Override
          public long read() {
            return Duration.ofMillis(millis.get()).toNanos();
          }

          @Override
          Instant now() {
            return start.plusMillis(millis.get());
          }
        };
    mounts = new MountHealth(new CheckOptions(root, time, Duration.ofDays(1_000_000), Set.of()));
    write("sys/fs/ext4/dm-3/errors_count", "0");
    write("sys/dev/dm-3/size", "8");
    write("sys/dev/block/8:1/size", "8");
    Files.createSymbolicLink(
        Files.createDirectories(root.resolve("sys/dev/block")).resolve("253:3"),
        Path.of("../dm-3"));
    table("");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      healthy | 2 1 253:3 / @ rw shared:1 master:2 - ext4 /dev/mapper/a rw,errors=remount-ro
      FilesystemReadOnly | 2 1 253:3 / @ rw - ext4 /dev/mapper/a rw,emergency_ro
      FilesystemReadOnly | 2 1 253:3 / @ rw - ext4 /dev/mapper/a ro
      FilesystemShutDown | 2 1 253:3 / @ ro - ext4 /dev/mapper/a rw,shutdown
      MountCheckFailed | 2 1 8:1 / @ rw - ext4 /dev/sda1 rw
      FilesystemReadOnly + MountCheckFailed | 2 1 8:1 / @ rw - ext4 /dev/sda1 ro
      healthy | 2 1 8:1 / @ ro - xfs /dev/sda1 ro
      healthy | 2 1 7:0 / @ rw - squashfs /dev/loop0 ro
      healthy | 2 1 8:1 / /staging ro - xfs a ro; 3 1 8:1 / @ rw - xfs a ro
      FilesystemReadOnly | 2 1 8:1 / /k/pods/a/volumes/v ro - xfs a ro; 3 1 8:1 / @ rw - xfs a ro
      FilesystemReadOnly | 2 1 8:1 /a /k/pods/a/volume-subpaths/v ro - xfs a ro; 3 1 8:1 / @ rw - xfs a ro
      healthy | 2 1 8:1 / /k/pods/a/volumes/v rw - xfs a ro; 3 1 8:1 / /staging ro - xfs a ro; 4 1 8:1 / @ rw - xfs a ro
      healthy | 3 2 0:9 / @ rw - tmpfs  rw; 2 1 8:1 / @ rw - xfs a ro
      MountMissing | 2 1 8:1 / @ rw - xfs a rw; 3 1 0:9 / ^ rw - tmpfs a rw
      MountMissing | 2 1 8:1 / @2 rw - xfs a rw
      MountSourceDeleted | 2 1 8:1 /a//deleted @ rw - xfs a rw
      healthy | 2 1 8:1 /a/deleted @ rw - xfs a rw
      healthy | 2 1 0:9 /a//deleted @ rw - nfs4 a:/ rw
      healthy | 2 1 0:9 /a//deleted @ rw - fuse.sshfs a:/ rw
      healthy | 2 1 0:9 /a//deleted @ rw - cifs //a/b rw
      MountMissing | 2 1 8:1 /var/lib/kubelet/plugins/kubernetes.io/csi/d/1f/globalmount @ rw - xfs a rw
      MountMissing | 2 1 0:9 /plugins/kubernetes.io/csi/pv/a/globalmount/vol-1 @ rw - tmpfs a rw
      MountMissing | 2 1 8:1 /k/plugins/kubernetes.io/csi/volumeDevices/staging/a/disk @ rw - xfs a rw
      healthy | 2 1 8:1 /var/lib/kubelet/plugins/hostpath/data/a @ rw - xfs a rw
      healthy | 2 1 8:1 /a/b/globalmount @ rw - xfs a rw
      BlockDeviceMissing | 2 1 8:2 / @ rw - xfs a rw
          MountCheckFailed | password=hunter2
      """)
  void faultsAreDetectedFromTheMountTable(String reason, String lines) throws IOException {
    table(lines);
    assertThat(reason(mounts.check(volume))).isEqualTo(reason);
    assertThat(mounts.check(volume).toString()).doesNotContain("hunter2");
  }

  /** ext4's error counter is read after the directory was opened, and before statfs. */
  @Test
  void aFailedStatfsOnADiskIsReported() throws Exception {
    table("2 1 253:3 / @ rw - ext4 /dev/dm-3 rw");
    Path counter = root.resolve("sys/fs/ext4/dm-3/errors_count");
    Files.delete(counter);
    assertThat(new ProcessBuilder("mkfifo", counter.toString()).start().waitFor()).isZero();

    var report = CompletableFuture.supplyAsync(() -> mounts.check(volume));
    try (var toTheCheck = Files.newOutputStream(counter)) {
      Files.delete(volume);
      toTheCheck.write('0');
    }

    assertThat(RecordedNode.text(report.get())).contains("MountCheckFailed: statfs failed");
  }

  @Test
  void aReplacedBindMountedFileIsOnlyDegraded() throws IOException {
    Path file = write("pod/settings.ini", "");
    table("2 1 0:9 /..first/settings.ini//deleted " + file + " rw - tmpfs a rw");
    assertThat(RecordedNode.text(mounts.check(file))).startsWith("Degraded/MountSourceReplaced");
  }

  @Test
  void aDriverMayBindItsStagingDirectoryOntoItself() throws IOException {
    Path staging =
        Files.createDirectories(root.resolve("plugins/kubernetes.io/csi/d/1f/globalmount"));
    table("2 1 8:1 " + staging + " " + staging + " rw - xfs a rw");
    assertThat(request("", staging)).isEqualTo("healthy");
  }

  @Test
  void aMountIsFoundThroughAnyPathThatResolvesToIt() throws Exception {
    Path odd = Files.createDirectory(volume.resolve("a b\\\n\r$1"));
    table("2 1 8:1 / @/a\\040b\\134\\012\r$1 rw - xfs a ro");
    Path link = Files.createSymbolicLink(root.resolve("link"), volume);
    Path slashes = root.resolve("slashes");
    assertThat(
            new ProcessBuilder("ln", "-s", "/" + odd + "//", slashes.toString()).start().waitFor())
        .isZero();
    assertThat(
            mounts
                .checkAll(
                    List.of(
                        odd,
                        slashes,
                        odd.resolve("."),
                        link.resolve(odd.getFileName()),
                        Path.of("").toAbsolutePath().relativize(odd)))
                .values())
        .hasSize(5)
        .allMatch(MountFault.READ_ONLY::isIn);
  }

  @Test
  void aVolumeIsMissingOnlyOnceItShouldBePublished() throws IOException {
    assertThat(request("", "")).isEqualTo("healthy");
    assertThat(request(root.resolve("later"), volume)).isEqualTo("healthy");
    assertThat(request(volume, "")).isEqualTo("MountCheckFailed");
    table(MOUNTED);
    assertThat(request(volume, "")).as("mounted after the table was read").isEqualTo("healthy");
    table("");
    millis.addAndGet(1000);
    assertThat(request(volume, "")).isEqualTo("MountMissing");
    Files.delete(volume);
    assertThat(request(volume, "")).as("unpublished").isEqualTo("healthy");
  }

  @Test
  void anEmptyTargetMayAwaitItsMountForTwoMinutes() throws IOException {
    Files.setLastModifiedTime(volume, FileTime.from(start));
    millis.set(119_999);
    assertThat(request(volume, "")).isEqualTo("MountCheckFailed");
    millis.set(120_000);
    assertThat(request(volume, "")).isEqualTo("MountMissing");
  }

  @Test
  void aMountThatWasLostBeforeTheDriverStartedIsMissing() throws IOException {
    Files.setLastModifiedTime(volume, FileTime.fromMillis(0));
    assertThat(request(volume, "")).isEqualTo("MountMissing");
    assertThat(request(write("used/data", "").getParent(), "")).isEqualTo("MountMissing");
  }

  @Test
  void withoutAPublishPathTheStagedMountsAreChecked() throws IOException {
    table("2 1 8:1 / @ rw - xfs a ro");
    assertThat(request("", volume)).isEqualTo("FilesystemReadOnly");
    assertThat(request("", volume.getParent())).isEqualTo("FilesystemReadOnly");
    assertThat(request("", root)).isEqualTo("healthy");
    assertThat(request("/\0", "")).isEqualTo("MountCheckFailed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pv/dev", "staging/pv"})
  void theDevicesOfARawBlockVolumeAreFoundFromItsStagingPath(String name) throws IOException {
    Path staging = root.resolve("volumeDevices/" + name);
    Path device = write("volumeDevices/publish/pv/pod-1", "");
    assertThat(request("", staging)).as("being published").isEqualTo("healthy");
    write("volumeDevices/pv/dev/pod-1", "");
    assertThat(request("", staging)).isEqualTo("BlockDeviceMissing");
    table("2 1 0:5 /sda " + device + " rw - devtmpfs udev rw");
    write("volumeDevices/publish/pv/pod-2", "");
    millis.addAndGet(1000);
    assertThat(request("", staging)).isEqualTo("healthy");
  }

  @ParameterizedTest
  @CsvSource({
    "pod/volume, healthy",
    "pod/volume/data, healthy",
    "alias/../volume/./data, healthy",
    "pod/volume/gone, MountSourceDeleted",
    "/dev/no-such-disk, BlockDeviceMissing",
    "link, MountCheckFailed"
  })
  void aVolumePublishedAsASymlinkIsCheckedAtItsTarget(Path target, String reason)
      throws IOException {
    table(MOUNTED);
    Files.createDirectory(volume.resolve("data"));
    Files.createSymbolicLink(root.resolve("alias"), volume);
    assertThat(reason(mounts.check(Files.createSymbolicLink(root.resolve("link"), target))))
        .isEqualTo(reason);
    assertThat(reason(mounts.check(root.resolve("alias/gone")))).isEqualTo("PathNotFound");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rw", "ro"})
  void requestsShareTheTableForASecond(String superblock) throws IOException {
    table("2 1 8:1 / @ rw - xfs a " + superblock);
    String first = request(volume, "");
    Files.delete(root.resolve("proc/self/mountinfo"));
    millis.set(999);
    assertThat(request(volume, "")).isEqualTo(first).isNotEqualTo("MountCheckFailed");
    millis.set(1000);
    assertThat(request(volume, "")).isEqualTo("MountCheckFailed");
  }

  @Test
  @Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aHangBecomesInaccessibleAfterAMinute() throws Exception {
    table("2 1 253:3 / @ rw - ext4 a rw");
    Path fifo = root.resolve("sys/fs/ext4/dm-3/errors_count");
    Files.delete(fifo);
    assertThat(new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor()).isZero();
    MountHealth impatient = mounts.withTimeout(Duration.ofMillis(1));
    // The step before the one that hangs may time out too.
    var opened = new FutureTask<>(() -> Files.newOutputStream(fifo));
    new Thread(opened).start();
    while (!opened.isDone()) {
      assertThat(reason(impatient.check(volume))).isEqualTo("MountUnresponsive");
    }
    millis.set(59_000);
    assertThat(reason(impatient.check(volume))).isEqualTo("MountUnresponsive");
    millis.set(61_000);
    while (!MountFault.HUNG.isIn(impatient.check(volume))) {
      Thread.sleep(1);
    }
    assertThat(impatient.checkAll(List.of(volume.resolve("a"), volume.resolve("b/c"))).values())
        .as("other paths into the mount start no call of their own")
        .allMatch(MountFault.HUNG::isIn);
    opened.get().close();
  }

  @Test
  void mountChecksAreCombinedWithTheDriversOwnCheck() throws Exception {
    var request = new HealthRequest("id", volume.toString(), "", Map.of());
    table("2 1 253:3 / @ rw - ext4 a rw");
    assertThat(mounts.and(any -> Optional.empty()).get(request)).isEmpty();
    assertThat(mounts.and(any -> Optional.of(HEALTHY)).get(request)).contains(HEALTHY);
    assertThat(mounts.and(any -> Optional.of(VolumeHealthReport.UNKNOWN)).get(request))
        .contains(VolumeHealthReport.UNKNOWN);
    write("sys/fs/ext4/dm-3/errors_count", "3\n");
    var own = VolumeHealthReport.of(VolumeHealthCondition.abnormal(""));
    assertThat(mounts.and(any -> Optional.of(own)).get(request).orElseThrow().conditions())
        .extracting(VolumeHealthCondition::reason)
        .containsExactly("FilesystemErrors", "VolumeConditionAbnormal");
  }

  @Test
  void aFailedCheckOfTheDriverNeitherClearsNorHidesAFault() throws Exception {
    var request = new HealthRequest("id", volume.toString(), "", Map.of());
    table("2 1 253:3 / @ rw - ext4 a rw");
    var throwing =
        mounts.and(
            any -> {
              throw new IOException("secret");
            });
    assertThatThrownBy(() -> throwing.get(request)).isInstanceOf(IOException.class);
    write("sys/fs/ext4/dm-3/errors_count", "3\n");
    for (var source :
        List.of(throwing, mounts.and(any -> Optional.of(VolumeHealthReport.UNKNOWN)))) {
      VolumeHealthReport report = source.get(request).orElseThrow();
      assertThat(report.conditions())
          .extracting(VolumeHealthCondition::reason)
          .containsExactly("FilesystemErrors");
      assertThat(report.isUnknown()).isTrue();
      assertThat(report.toString()).doesNotContain("secret");
    }
  }

  @ParameterizedTest
  @CsvSource({"'', ''", "/no/such/target, ''", "'', /no/such/staging"})
  void onlyTheDriversCheckCountsForAVolumeWithoutMounts(String publish, String staging)
      throws Exception {
    var request = new HealthRequest("id", publish, staging, Map.of());
    assertThat(reason(mounts.and(any -> Optional.of(HEALTHY)).get(request).orElseThrow()))
        .isEqualTo("healthy");
  }

  @ParameterizedTest
  @CsvSource({"shared:1, true", "master:1, true", "unbindable, false"})
  void receivesMountsReflectsMountPropagation(String tag, boolean receives) throws IOException {
    table("2 1 8:1 / ^ ro " + tag + " - xfs a rw");
    assertThat(mounts.receivesMounts(volume)).isEqualTo(receives);
    assertThat(mounts.receivesMounts(root)).isFalse();
  }

  @Test
  void aProbeRemovesWhatAnEarlierProcessLeftAndFollowsNoLink() throws IOException {
    table(MOUNTED);
    Path data = write("data", "kept");
    Files.createSymbolicLink(
        volume.resolve(WriteProbe.fileNameFor(new Mount.Place("8:1", "xfs", "/dev/sda1", "/"))),
        data);
    assertThat(mounts.withWriteProbe().check(volume)).isEqualTo(HEALTHY);
    assertThat(volume).isEmptyDirectory();
    assertThat(data).hasContent("kept");
  }

  @ParameterizedTest
  @CsvSource({
    "Socket not connected, MountDisconnected",
    "I/O error, FilesystemUnreadable",
    "Stale file handle, MountStale",
    "Too many open files, MountCheckFailed",
    "Key has expired, MountCheckFailed",
    "Zu viele offene Dateien, MountCheckFailed"
  })
  void onlyErrorsOfTheFileSystemAreFaults(String text, String reason) {
    assertThat(
            reason(SystemError.report("open", new FileSystemException("/I/O error", null, text))))
        .isEqualTo(reason);
  }

  @Test
  void theManualListsEveryReasonWithItsStatus() throws IOException {
    String manual = Files.readString(Path.of("../docs/mount-checks.md"));
    for (MountFault fault : MountFault.values()) {
      VolumeHealthReport report = fault.report("");
      String status = report.worst().map(VolumeHealthCondition::statusText).orElse("Unknown");
      assertThat(manual).contains("| `%s` | %s |".formatted(reason(report), status));
    }
    assertThat(MountReasons.all())
        .contains("MountMissing", "MountSourceReplaced")
        .allMatch(reason -> manual.contains("| `" + reason + "` |"));
  }

  private String request(Object publishPath, Object stagingPath) {
    return reason(
        mounts
            .get(new HealthRequest("id", publishPath.toString(), stagingPath.toString(), Map.of()))
            .orElseThrow());
  }

  private static String reason(VolumeHealthReport report) {
    return report.isHealthy()
        ? "healthy"
        : Stream.concat(report.conditions().stream(), report.unknownConditions().stream())
            .map(VolumeHealthCondition::reason)
            .collect(Collectors.joining(" + "));
  }

  /** Writes the mount table. In its lines, "@" is the volume and "^" is its parent. */
  private void table(String lines) throws IOException {
    write(
        "proc/self/mountinfo",
        "1 1 0:1 / / rw - rootfs none rw\n"
            + lines
                .replace("; ", "\n")
                .replace("@", volume.toString())
                .replace("^", volume.getParent().toString()));
  }

  @CanIgnoreReturnValue
  private Path write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    return Files.writeString(root.resolve(name), text);
  }
}
