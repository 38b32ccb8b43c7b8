package io.github.csihealth.runtime;

import static java.util.Objects.requireNonNull;

import io.fabric8.kubernetes.client.http.AsyncBody;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Reads an asynchronous response body as a stream. It requests data only when it has none. The HTTP
 * client's threads add chunks to a queue, and one thread reads them. Any thread may close it.
 */
final class Fabric8Body extends InputStream implements AsyncBody.Consumer<List<ByteBuffer>> {

  private sealed interface Chunk {}

  private record Data(ByteBuffer bytes) implements Chunk {}

  /** The end of the body. The error is null if the body is complete. */
  private record End(@Nullable Throwable error) implements Chunk {}

  private final BlockingQueue<Chunk> chunks = new LinkedBlockingQueue<>();
  private final AtomicBoolean isClosed = new AtomicBoolean();

  /** Null until {@link #readFrom} is called. */
  private volatile @Nullable AsyncBody source;

  // Only the reading thread uses these two fields. The end is null until that thread reaches it.
  private ByteBuffer current = ByteBuffer.allocate(0);
  private @Nullable End end;

  /** Sets the body to read. Call this before the first read. */
  void readFrom(AsyncBody body) {
    source = body;
    var _ = body.done().whenComplete((done, error) -> chunks.add(new End(error)));
  }

  @Override
  public void consume(List<ByteBuffer> buffers, AsyncBody body) {
    // Copy the data, because an HTTP client may reuse its buffers.
    var copy = ByteBuffer.allocate(buffers.stream().mapToInt(ByteBuffer::remaining).sum());
    buffers.forEach(buffer -> copy.put(buffer.duplicate()));
    chunks.add(new Data(copy.flip()));
  }

  @Override
  public int read() throws IOException {
    return fill() ? Byte.toUnsignedInt(current.get()) : -1;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, current.remaining());
    current.get(buffer, offset, count);
    return count;
  }

  /** Waits until the current buffer has data. Returns false at the end of the body. */
  private boolean fill() throws IOException {
    while (end == null && !current.hasRemaining()) {
      Chunk next = take();
      if (next instanceof Data data) {
        current = data.bytes();
      } else {
        end = (End) next;
      }
    }
    if (end != null && end.error != null) {
      throw new IOException(end.error);
    }
    return end == null;
  }

  private Chunk take() throws InterruptedIOException {
    if (chunks.isEmpty()) {
      requireNonNull(source).consume();
    }
    try {
      return chunks.take();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }

  /** Cancels the response, and makes a waiting read fail. */
  @Override
  public void close() {
    chunks.add(new End(new IOException("the response was closed")));
    AsyncBody body = requireNonNull(source);
    // After the end of the body, cancelling could close a connection that is in use again.
    if (!isClosed.getAndSet(true) && !body.done().isDone()) {
      body.cancel();
    }
  }
}
