package io.github.csihealth.csi.mount.internal.device;

import static java.util.Objects.requireNonNullElseGet;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Reads one block of a device with direct I/O, because the page cache would hide a dead device. */
public final class DirectRead {

  /**
   * The size of a read, 64 KiB. It is the largest page size, to which direct I/O must be aligned. A
   * smaller read would also succeed on a removed LUN 0, for which Linux SCSI targets serve 32 KiB
   * of zeros.
   */
  private static final int BLOCK_BYTES = 64 << 10;

  /**
   * The buffers that no read is using. They are reused because only a garbage collection frees a
   * direct buffer. The queue grows to the highest number of concurrent reads.
   */
  private static final Queue<ByteBuffer> IDLE_BUFFERS = new ConcurrentLinkedQueue<>();

  /**
   * 128 MiB, the offset of a backup superblock of ext4, which is always provisioned and hardly ever
   * written.
   */
  private static final long QUIET_OFFSET = 128 << 20;

  /** The system call, as in {@link FileChannel#read(ByteBuffer, long)}. */
  interface Source {
    void read(ByteBuffer buffer, long position) throws IOException;
  }

  private DirectRead() {}

  /**
   * Reads the device of a file system.
   *
   * @return the device, with what the read has shown
   * @throws IOException if it fails for a reason that says nothing about the device
   */
  public static Device probeUnder(Mount mount, Device device, Path file) throws IOException {
    // Read where no page is dirty, because a direct read first writes back the dirty pages in its
    // range. Most file systems keep their superblock in the device's page cache, so the start of
    // the device is safe only for XFS and btrfs, which have caches of their own.
    boolean hasOwnCache = mount.type().equals("xfs") || mount.type().equals("btrfs");
    long offset = hasOwnCache ? 0 : QUIET_OFFSET;
    try {
      return probe(device, file, offset);
    } catch (IOException e) {
      if (SystemError.of(e) != SystemError.RESERVED) {
        throw e;
      }
      return device.withState(Device.State.FAILED, "another host has reserved " + device.name());
    }
  }

  /**
   * Reads the device of a raw block volume. A reservation by another host throws instead of failing
   * the device, because the standby node of a cluster expects that reservation.
   *
   * @return the device, with what the read has shown
   * @throws IOException if it fails for a reason that says nothing about the device
   */
  public static Device probeRaw(Device device, Path file) throws IOException {
    return probe(device, file, /* offset= */ 0);
  }

  private static Device probe(Device device, Path file, long offset) throws IOException {
    try (FileChannel channel = FileChannel.open(file, directIoOption())) {
      return probeChannel(device, channel, offset);
    } catch (IOException e) {
      return switch (SystemError.of(e)) {
        case NO_DEVICE ->
            device.withState(Device.State.DETACHED, describeFailure(device.name(), e));
        case IO, DISCONNECTED ->
            device.withState(Device.State.FAILED, describeFailure(device.name(), e));
        default -> throw e;
      };
    }
  }

  /** Reads the block at the offset, or the last block of a device that is too small for it. */
  private static Device probeChannel(Device device, FileChannel channel, long offset)
      throws IOException {
    long lastBlockPosition = (channel.size() / BLOCK_BYTES - 1) * BLOCK_BYTES;
    long position = Math.max(0, Math.min(offset, lastBlockPosition));
    try {
      readBlock(channel::read, position);
      return device;
    } catch (IOException e) {
      if (position == 0 || SystemError.of(e) != SystemError.IO) {
        throw e;
      }
      return probeStartAfterError(device, channel, e);
    }
  }

  /**
   * Reads the first block after an I/O error in a later block. If the first block is readable, only
   * a part of the device has failed.
   */
  private static Device probeStartAfterError(Device device, FileChannel channel, IOException error)
      throws IOException {
    readBlock(channel::read, /* position= */ 0);
    if (device.hasLoss(MountFault.MEMBER_FAILED)) {
      return device; // Sysfs has already shown which member has failed.
    }
    return device.withLoss(
        MountFault.MEMBER_FAILED, describeFailure("part of " + device.name(), error));
  }

  /**
   * Reads a block into a buffer that no other read uses meanwhile, however long this read hangs.
   * The kernel verifies checksums in that buffer, so data from another read would look like a
   * damaged disk, which a RAID then expels.
   */
  static void readBlock(Source source, long position) throws IOException {
    ByteBuffer buffer = requireNonNullElseGet(IDLE_BUFFERS.poll(), DirectRead::newBuffer);
    try {
      source.read(buffer.duplicate(), position);
    } catch (IOException e) {
      // Retry once, because the error may have come from a write-back.
      source.read(buffer.duplicate(), position);
    } finally {
      IDLE_BUFFERS.add(buffer);
    }
  }

  private static ByteBuffer newBuffer() {
    // Twice the size always contains one aligned block.
    return ByteBuffer.allocateDirect(2 * BLOCK_BYTES).alignedSlice(BLOCK_BYTES).limit(BLOCK_BYTES);
  }

  /** Returns the message for a failed read of a device, or of a part of it. */
  public static String describeFailure(String what, IOException error) {
    return "reading " + what + " failed: " + SystemError.text(error);
  }

  /** Looks up the option for direct I/O, which not every runtime has. */
  private static OpenOption directIoOption() throws IOException {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new IOException("add the module jdk.unsupported to this Java runtime", e);
    }
  }
}
