package io.github.csihealth.examples.monitor.status.source.dump;

import java.io.IOException;

/** Why a file cannot be read any further. The message quotes no content, which may be a Secret. */
final class UnreadableException extends IOException {
  private static final long serialVersionUID = 1L;

  UnreadableException(String cause) {
    super(cause);
  }
}
