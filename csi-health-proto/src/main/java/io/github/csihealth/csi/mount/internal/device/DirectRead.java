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
   * The size of a read: the largest page size, to which direct I/O must be aligned. A smaller read
   * would also miss a removed LUN 0, for which Linux targets serve 32 KiB of zeros.
   */
  private static final int BLOCK = 64 << 10;

  /**
   * The buffers that no read is using. They are reused because only a garbage collection frees a
   * direct buffer, so there are as many as there were concurrent reads.
   */
  private static final Queue<ByteBuffer> IDLE_BUFFERS = new ConcurrentLinkedQueue<>();

  /**
   * The offset of a backup superblock of ext4, which is always provisioned and hardly ever written.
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
    // A direct read first writes back the device's dirty pages in its range. XFS and btrfs have
    // caches of their own, but other file systems keep their superblock in the device's page cache.
    boolean hasOwnCache = mount.type().equals("xfs") || mount.type().equals("btrfs");
    try {
      return probe(device, file, hasOwnCache ? 0 : QUIET_OFFSET);
    } catch (IOException e) {
      if (SystemError.of(e) != SystemError.RESERVED) {
        throw e;
      }
      return device.withState(Device.State.FAILED, "another host has reserved " + device.name());
    }
  }

  /**
   * Reads the device of a raw block volume. A reservation by another host does not fail the device,
   * because the standby of a cluster expects it.
   *
   * @return the device, with what the read has shown
   * @throws IOException if it fails for a reason that says nothing about the device
   */
  public static Device probeRaw(Device device, Path file) throws IOException {
    return probe(device, file, 0);
  }

  private static Device probe(Device device, Path file, long offset) throws IOException {
    try (FileChannel channel = FileChannel.open(file, direct())) {
      long position = Math.max(0, Math.min(offset, (channel.size() / BLOCK - 1) * BLOCK));
      try {
        readBlock(channel::read, position);
        return device;
      } catch (IOException e) {
        if (position == 0 || SystemError.of(e) != SystemError.IO) {
          throw e;
        }
        readBlock(channel::read, 0);
        return device.loss() == MountFault.MEMBER_FAILED
            ? device
            : device.withLoss(MountFault.MEMBER_FAILED, problem("part of " + device.name(), e));
      }
    } catch (IOException e) {
      return switch (SystemError.of(e)) {
        case NO_DEVICE -> device.withState(Device.State.DETACHED, problem(device.name(), e));
        case IO, DISCONNECTED -> device.withState(Device.State.FAILED, problem(device.name(), e));
        default -> throw e;
      };
    }
  }

  /**
   * Reads into a buffer that no other read gets until this one has returned, however long it hangs.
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
    return ByteBuffer.allocateDirect(2 * BLOCK).alignedSlice(BLOCK).limit(BLOCK);
  }

  private static String problem(String what, IOException error) {
    return "reading " + what + " failed: " + SystemError.text(error);
  }

  /** Looks up the option for direct I/O, which not every runtime has. */
  private static OpenOption direct() throws IOException {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new IOException("add the module jdk.unsupported to this Java runtime", e);
    }
  }
}
