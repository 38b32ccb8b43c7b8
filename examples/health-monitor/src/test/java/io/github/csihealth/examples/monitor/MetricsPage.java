package io.github.csihealth.examples.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;

/** Reads the metrics of a program that a test has started. */
public final class MetricsPage {

  private MetricsPage() {}

  /** Returns the text of {@code /metrics} on this loopback port, or throws if it is not served. */
  public static String read(int port) {
    try {
      return Resources.toString(URI.create("http://127.0.0.1:" + port + "/metrics").toURL(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
