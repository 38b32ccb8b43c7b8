package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;

/** A cursor over JSON or YAML documents that can enter a large value or read a small one whole. */
interface ValueStream {

  enum Token {
    OBJECT,
    ARRAY,
    /** A scalar value, or the name of a field. */
    SCALAR,
    /** The end of an object, an array or the input. */
    END
  }

  Token peek() throws IOException;

  /** Enters an object or array, or leaves it at its end. */
  void step() throws IOException;

  /** Reads the next value, or the name of the next field as text. */
  JsonNode read() throws IOException;

  /** The line of the last token, or of a syntax error. The first line is 0. */
  int line();
}
