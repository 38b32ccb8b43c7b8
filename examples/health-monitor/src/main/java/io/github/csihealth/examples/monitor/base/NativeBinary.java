package io.github.csihealth.examples.monitor.base;

/** Detects whether the monitor was compiled by GraalVM. */
public final class NativeBinary {

  private NativeBinary() {}

  /** Whether this process is the native binary rather than a JVM. */
  public static boolean isRunning() {
    return System.getProperty("org.graalvm.nativeimage.imagecode") != null;
  }
}
