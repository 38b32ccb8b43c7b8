package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;

/** Makes ASCII of JSON in UTF-8 that comes in parts, by escapes. A part may end in a character. */
final class AsciiJson {

  private int character;
  private int missingBytes;

  /** The next part. */
  ByteBuffer of(ByteBuffer part) {
    var ascii = new ByteArrayOutputStream(part.remaining());
    while (part.hasRemaining()) {
      int next = part.get();
      if (next >= 0) {
        ascii.write(next);
      } else if (missingBytes > 0) {
        character = (character << 6) | (next & 0x3F);
        missingBytes--;
        if (missingBytes == 0) {
          for (char unit : Character.toChars(character)) {
            ascii.writeBytes("\\u%04x".formatted((int) unit).getBytes(US_ASCII));
          }
        }
      } else {
        // The first byte says by its leading ones how many there are.
        missingBytes = Integer.numberOfLeadingZeros(~next << 24) - 1;
        character = next & (0x3F >> missingBytes);
      }
    }
    return ByteBuffer.wrap(ascii.toByteArray());
  }
}
