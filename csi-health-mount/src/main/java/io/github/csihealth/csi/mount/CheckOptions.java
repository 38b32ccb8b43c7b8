package io.github.csihealth.csi.mount;

import com.google.common.collect.Sets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/**
 * The options of the mount checks.
 *
 * @param root the directory that contains {@code proc}, {@code sys} and {@code dev}
 * @param timeout how long a system call may take, and pending I/O may make no progress
 */
record CheckOptions(Path root, Time time, Duration timeout, Set<Mode> modes) {

  /** The ways in which checks can differ from the default. */
  enum Mode {
    WRITE_PROBE,
    READ_ALL_DEVICES,
    UNPRIVILEGED
  }

  CheckOptions with(Mode mode) {
    return new CheckOptions(root, time, timeout, Sets.union(modes, Set.of(mode)).immutableCopy());
  }

  CheckOptions withTimeout(Duration newTimeout) {
    return new CheckOptions(root, time, newTimeout, modes);
  }

  boolean probesWrites() {
    return modes.contains(Mode.WRITE_PROBE);
  }

  boolean readsAllDevices() {
    return modes.contains(Mode.READ_ALL_DEVICES);
  }

  boolean isPrivileged() {
    return !modes.contains(Mode.UNPRIVILEGED);
  }
}
