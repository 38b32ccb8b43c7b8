package io.github.csihealth.csi.internal.paths;

import java.io.File;

/**
 * Decides which paths are absolute. It accepts both Linux paths and those of this machine, because
 * a test on Windows uses both.
 */
public final class AbsolutePaths {
  private AbsolutePaths() {}

  /** Whether the path is absolute on a Linux node, or on this machine. */
  public static boolean isAbsolute(String path) {
    return path.startsWith("/") || new File(path).isAbsolute();
  }
}
