package io.github.csihealth.testkit.driver;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.util.function.Consumer;

/**
 * A failure that a {@link FakeDriver} injects into an RPC: an error status, a hang, a dropped
 * connection or a malformed response.
 *
 * <pre>{@code
 * // One call only. A poller recovers from that within the same poll.
 * driver.failNext(LIST_VOLUME_HEALTH, DriverFault.cut());
 * // Every call for this volume, until you call recover.
 * driver.fail(GET_VOLUME_HEALTH, DriverFault.hang(), get -> get.getVolumeId().equals("vol-7"));
 * }</pre>
 */
public final class DriverFault {

  private final Consumer<Reply> effect;

  private DriverFault(Consumer<Reply> effect) {
    this.effect = effect;
  }

  /**
   * Returns a fault that fails the RPC with the given gRPC status.
   *
   * @throws IllegalArgumentException if the status is OK
   */
  public static DriverFault status(Status status) {
    if (status.isOk()) {
      throw new IllegalArgumentException("OK is not a failure");
    }
    return new DriverFault(reply -> reply.fail(status.asException()));
  }

  /**
   * Returns a fault that never responds. The RPC ends when its deadline expires, the client cancels
   * it, or the driver stops.
   */
  public static DriverFault hang() {
    return new DriverFault(reply -> {});
  }

  /**
   * Returns a fault that drops the connection, as if the driver had crashed. All RPCs on that
   * connection fail with UNAVAILABLE; other connections are not affected.
   */
  public static DriverFault cut() {
    return new DriverFault(reply -> reply.dropConnection().run());
  }

  /**
   * Returns a fault that responds with the given bytes, which need not be a valid protobuf message.
   * For example, {@code garbage(0xff)} cannot be parsed as any message type.
   *
   * @param bytes the bytes of the response, each from 0 to 255
   */
  public static DriverFault garbage(int... bytes) {
    byte[] response = Bytes.toArray(Ints.asList(bytes));
    return new DriverFault(reply -> reply.send(new ByteArrayInputStream(response)));
  }

  /**
   * Returns a fault that responds to a volume health RPC with a volume ID that is not valid UTF-8.
   */
  public static DriverFault invalidUtf8() {
    // In protobuf's wire format, each field is a tag, a length and the content. Field 1 of the
    // response is a VolumeHealth of 4 bytes. Its field 1 is an ID of 2 bytes, of which 0xff is
    // invalid.
    int tagOfField1 = 0x0a;
    return garbage(tagOfField1, 4, tagOfField1, 2, 'x', 0xff);
  }

  void applyTo(Reply reply) {
    effect.accept(reply);
  }
}
