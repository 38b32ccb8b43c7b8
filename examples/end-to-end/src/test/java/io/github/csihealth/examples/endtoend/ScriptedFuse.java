package io.github.csihealth.examples.endtoend;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** A FUSE daemon that fails every request with one errno. Its standard input is /dev/fuse. */
final class FailingFuse {

  private static final int INIT = 26;

  private FailingFuse() {}

  public static void main(String[] args) throws IOException {
    ByteBuffer request = ByteBuffer.allocate(1 << 20).order(ByteOrder.nativeOrder());
    try (var in = new FileInputStream(FileDescriptor.in);
        var out = new FileOutputStream(FileDescriptor.in)) {
      while (in.read(request.array()) > 0) {
        boolean isInit = request.getInt(4) == INIT;
        ByteBuffer reply = ByteBuffer.allocate(isInit ? 40 : 16).order(ByteOrder.nativeOrder());
        reply
            .putInt(reply.capacity())
            .putInt(isInit ? 0 : -Integer.parseInt(args[0]))
            .putLong(request.getLong(8));
        if (isInit) {
          reply.putInt(7).putInt(22); // The protocol version.
        }
        out.write(reply.array());
      }
    }
  }
}
