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

/** Reads an asynchronous response body as a stream. It requests data only when it has none. */
final class Fabric8Body extends InputStream implements AsyncBody.Consumer<List<ByteBuffer>> {

  /** Data, or else the end of the body, with its error if it has one. */
  private record Chunk(@Nullable ByteBuffer data, @Nullable Throwable error) {}

  private final BlockingQueue<Chunk> chunks = new LinkedBlockingQueue<>();
  private final AtomicBoolean isClosed = new AtomicBoolean();
  private ByteBuffer current = ByteBuffer.allocate(0);
  private volatile @Nullable AsyncBody source;
  private @Nullable Chunk end;

  /** Call this before the first read. */
  void readFrom(AsyncBody body) {
    source = body;
    var unused = body.done().whenComplete((done, error) -> chunks.add(new Chunk(null, error)));
  }

  @Override
  public void consume(List<ByteBuffer> buffers, AsyncBody body) {
    // An HTTP client may reuse its buffers.
    var copy = ByteBuffer.allocate(buffers.stream().mapToInt(ByteBuffer::remaining).sum());
    buffers.forEach(buffer -> copy.put(buffer.duplicate()));
    chunks.add(new Chunk(copy.flip(), null));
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

  /** Returns false at the end of the body. */
  private boolean fill() throws IOException {
    while (end == null && !current.hasRemaining()) {
      Chunk next = take();
      if (next.data == null) {
        end = next;
      } else {
        current = next.data;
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

  /** Any thread may call it. */
  @Override
  public void close() {
    chunks.add(new Chunk(null, new IOException("the response was closed")));
    AsyncBody body = requireNonNull(source);
    // After the end of the body, cancelling could close a connection that is in use again.
    if (!isClosed.getAndSet(true) && !body.done().isDone()) {
      body.cancel();
    }
  }
}
