package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.common.hash.Hashing;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
class WriteProbeTest {

  @TempDir private Path point;

  private WriteProbe probeOf(Path directory, String type) {
    var mount =
        new Mount(
            /* id= */ "2",
            /* parent= */ "1",
            /* device= */ "0:9",
            /* root= */ "/",
            /* point= */ point.toString(),
            /* isReadOnly= */ false,
            /* isPropagated= */ false,
            type,
            /* source= */ "a",
            /* flags= */ Set.of());
    DirectoryHistory history = new HistoryStore().getOrCreateForDirectory(mount, directory);
    return new WriteProbe(directory, mount, history, VolumeAccess.AS_MOUNTED);
  }

  /**
   * The name is spelled out here, because files with this name are stored on volumes. That includes
   * the double slash, of the mount's root "/" and the subdirectory "/data".
   */
  @Test
  void aProbeBelowTheMountPointRemovesTheFileOfAnEarlierProcess() throws IOException {
    Path directory = Files.createDirectory(point.resolve("data"));
    String bootId = Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    String hashed = bootId + "Place[device=0:9, type=xfs, source=a, path=//data]";
    Files.createFile(
        directory.resolve(".csi-health-probe-" + Hashing.murmur3_128().hashUnencodedChars(hashed)));

    assertThat(probeOf(directory, "xfs").run().isHealthy()).isTrue();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aProbeRemovesWhatAnEarlierProcessLeftAndFollowsNoLink() throws IOException {
    var node = new RecordedNode(point);
    node.write("sys/dev/block/8:1/size", "8");
    Path volume = node.mount("pod/volume", "8:1 / @ rw - xfs /dev/sda1 rw");
    Path data = node.write("data", "kept");
    Files.createSymbolicLink(
        volume.resolve(WriteProbe.fileNameFor(new Mount.Place("8:1", "xfs", "/dev/sda1", "/"))),
        data);
    assertThat(node.checks().withWriteProbe().check(volume)).isEqualTo(VolumeHealthReport.HEALTHY);
    assertThat(volume).isEmptyDirectory();
    assertThat(data).hasContent("kept");
  }

  @ParameterizedTest
  @ValueSource(strings = {"nfs4", "cifs", "fuse", "xfs"})
  void aProbeThatCannotReadTheBootIdIsUnknown(String type) {
    WriteProbe.FileNames denied =
        place -> {
          throw new AccessDeniedException("boot_id");
        };
    assertThat(probeOf(point, type).run(denied))
        .isEqualTo(
            MountFault.CHECK_FAILED.report(
                "the write probe cannot read the boot ID in /proc: Permission denied"));
  }

  @Test
  void aWriteThatKeepsGettingEagainFailsAfterASecond() {
    int farMoreThanTheRetries = 1000;
    var sleptMillis = new AtomicLong();
    assertThatIOException()
        .isThrownBy(() ->
            WriteProbe.writeFully(
                new BusyFile(/* rejections= */ farMoreThanTheRetries),
                ByteBuffer.allocate(100),
                sleptMillis::addAndGet))
        .extracting(SystemError::of)
        // EAGAIN is ambiguous, because it may come from a server or from this process.
        .isEqualTo(SystemError.AMBIGUOUS);
    assertThat(sleptMillis).as("ten retries, each after 100 ms").hasValue(1000);
  }

  @Test
  void aBriefEagainAndShortWritesAreRetried() throws IOException {
    ByteBuffer data = ByteBuffer.allocate(100);
    WriteProbe.writeFully(new BusyFile(/* rejections= */ 2), data, millis -> {});
    assertThat(data.remaining()).isZero();
  }

  /** A file whose first writes get {@code EAGAIN}, and whose later writes accept one byte each. */
  private static final class BusyFile implements WritableByteChannel {
    private int rejectionsLeft;

    BusyFile(int rejections) {
      rejectionsLeft = rejections;
    }

    @Override
    public int write(ByteBuffer data) {
      if (rejectionsLeft > 0) {
        rejectionsLeft--;
        return 0;
      }
      data.get();
      return 1;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }
}
