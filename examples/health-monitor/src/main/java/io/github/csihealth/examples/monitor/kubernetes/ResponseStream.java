package io.github.csihealth.examples.monitor.kubernetes;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.fabric8.kubernetes.client.http.AsyncBody;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/** A response body for one reader. Unlike fabric8's stream, it times out on a dead connection. */
final class ResponseStream extends InputStream implements AsyncBody.Consumer<List<ByteBuffer>> {

  /** An empty value marks the end. Only one chunk is requested ahead of the reader. */
  private final BlockingQueue<Optional<byte[]>> chunks = new LinkedBlockingQueue<>();

  private ByteBuffer current = ByteBuffer.allocate(0);
  private long nanosLeft;
  private @Nullable AsyncBody body;
  private volatile @Nullable Throwable failure;

  /** Only the time spent waiting for data counts toward the timeout. */
  ResponseStream(Duration timeout) {
    nanosLeft = timeout.toNanos();
  }

  void open(AsyncBody source) {
    body = source;
    var unused =
        source
            .done()
            .whenComplete(
                (done, error) -> {
                  failure = error;
                  chunks.add(Optional.empty());
                });
    source.consume();
  }

  @Override
  public void consume(List<ByteBuffer> buffers, AsyncBody source) {
    chunks.add(Optional.of(concat(buffers)));
  }

  static byte[] concat(List<ByteBuffer> buffers) {
    byte[] bytes = new byte[buffers.stream().mapToInt(ByteBuffer::remaining).sum()];
    buffers.forEach(ByteBuffer.wrap(bytes)::put);
    return bytes;
  }

  @Override
  public int read() throws IOException {
    return fill() ? Byte.toUnsignedInt(current.get()) : -1;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (length > 0 && !fill()) {
      return -1;
    }
    int count = Math.min(length, current.remaining());
    current.get(target, offset, count);
    return count;
  }

  private boolean fill() throws IOException {
    while (!current.hasRemaining()) {
      Optional<byte[]> chunk = nextChunk();
      if (chunk.isEmpty()) {
        chunks.add(chunk);
        if (failure != null) {
          throw new IOException(failure);
        }
        return false;
      }
      current = ByteBuffer.wrap(chunk.get());
      requireNonNull(body).consume();
    }
    return true;
  }

  private Optional<byte[]> nextChunk() throws IOException {
    long start = System.nanoTime();
    try {
      Optional<byte[]> chunk = chunks.poll(nanosLeft, NANOSECONDS);
      if (chunk == null) {
        throw new SocketTimeoutException("the response did not end in time");
      }
      nanosLeft -= System.nanoTime() - start;
      return chunk;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  /** Closes the connection of an unfinished response. That of a finished one is reused. */
  static void abort(AsyncBody body) {
    if (!body.done().isDone()) {
      body.cancel();
    }
  }

  @Override
  public void close() {
    abort(requireNonNull(body));
  }
}
