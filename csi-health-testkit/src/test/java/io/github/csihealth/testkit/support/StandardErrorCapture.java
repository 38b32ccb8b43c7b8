package io.github.csihealth.testkit.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;

/** Replaces {@code System.err} until it is closed, so its test must be {@code @Isolated}. */
public final class StandardErrorCapture implements AutoCloseable {

  private final PrintStream original = System.err;
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  public StandardErrorCapture() {
    System.setErr(new PrintStream(printed, true, UTF_8));
  }

  public String text() {
    return printed.toString(UTF_8);
  }

  @Override
  public void close() {
    System.setErr(original);
  }
}
