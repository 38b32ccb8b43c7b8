package io.github.csihealth.testkit.internal;

import java.io.File;

/** Decides which paths are absolute. A test on Windows uses both local and Linux paths. */
public final class AbsolutePaths {
  private AbsolutePaths() {}

  /** Whether the path is absolute on a Linux node, or on this machine. */
  public static boolean isAbsolute(String path) {
    return path.startsWith("/") || new File(path).isAbsolute();
  }
}
