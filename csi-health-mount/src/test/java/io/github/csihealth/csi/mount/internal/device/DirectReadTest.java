package io.github.csihealth.csi.mount.internal.device;

import static com.google.common.util.concurrent.Uninterruptibles.awaitUninterruptibly;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The buffers of a direct read. A read that fails is retried once, so it has two attempts. */
class DirectReadTest {

  private static final int BLOCK_BYTES = 64 << 10;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final CountDownLatch devicesRespond = new CountDownLatch(1);

  @AfterEach
  void endReads() {
    devicesRespond.countDown();
    threads.shutdown();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHungReadDoesNotShareItsBuffer(boolean hangsInItsRetry) throws Exception {
    var hungReads = new ArrayList<Future<?>>();
    int disks = 20;
    for (byte disk = 1; disk <= disks; disk++) {
      hungReads.add(startHungRead(disk, hangsInItsRetry));
      // If this read got the buffer of a hung one, its zeros would overwrite that disk's data.
      DirectRead.readBlock((buffer, position) -> buffer.put(blockOf((byte) 0)), /* position= */ 0);
    }

    devicesRespond.countDown();

    assertThat(hungReads).allSatisfy(read -> assertThat(read).succeedsWithin(1, MINUTES));
  }

  @Test
  void eachAttemptGetsAWholeAlignedBlock() {
    assertThatIOException()
        .isThrownBy(() ->
            DirectRead.readBlock(
                (buffer, position) -> {
                  assertThat(buffer.remaining()).isEqualTo(BLOCK_BYTES);
                  assertThat(buffer.alignmentOffset(buffer.position(), BLOCK_BYTES)).isZero();
                  buffer.put((byte) 1); // The retry must not start after this byte.
                  throw new IOException("Input/output error");
                },
                /* position= */ 0));
  }

  /**
   * Starts a read that fills its buffer with the number of the disk, and hangs until {@link
   * #devicesRespond} is released. The read then fails if another read has overwritten the buffer. A
   * real read would fail too, because the kernel verifies checksums in that buffer.
   */
  private Future<?> startHungRead(byte disk, boolean hangsInItsRetry) throws InterruptedException {
    var isHanging = new CountDownLatch(1);
    var nextAttemptFails = new AtomicBoolean(hangsInItsRetry);
    DirectRead.Source device =
        (buffer, position) -> {
          if (nextAttemptFails.getAndSet(false)) {
            throw new IOException("Input/output error");
          }
          buffer.put(blockOf(disk));
          isHanging.countDown();
          awaitUninterruptibly(devicesRespond);
          assertThat(buffer.flip()).isEqualTo(ByteBuffer.wrap(blockOf(disk)));
        };
    Future<?> read =
        threads.submit(() -> {
          DirectRead.readBlock(device, /* position= */ 0);
          return null;
        });
    assertThat(isHanging.await(1, MINUTES)).isTrue();
    return read;
  }

  private static byte[] blockOf(byte value) {
    byte[] block = new byte[BLOCK_BYTES];
    Arrays.fill(block, value);
    return block;
  }
}
