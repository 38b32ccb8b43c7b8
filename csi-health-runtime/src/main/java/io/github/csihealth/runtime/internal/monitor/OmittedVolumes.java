package io.github.csihealth.runtime.internal.monitor;

import io.github.csihealth.runtime.internal.supervision.Log;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Notices the volumes for which a source keeps returning no report. */
final class OmittedVolumes {
  /** A storage API may take a moment to list a new volume. */
  private static final int POLLS = 3;

  private static final int NAMES_IN_LOG = 3;

  private final Log log;
  private Map<String, Integer> pollsByHandle = Map.of();

  OmittedVolumes(Log log) {
    this.log = log;
  }

  /** Records a successful poll, logs the volumes that are new, and returns the number of all. */
  int polled(List<String> handles, Set<String> reported) {
    var next = new HashMap<String, Integer>();
    var added = new TreeSet<String>();
    for (String handle : handles) {
      if (!reported.contains(handle)) {
        int before = pollsByHandle.getOrDefault(handle, 0);
        next.put(handle, Math.min(before + 1, POLLS));
        if (before + 1 == POLLS) {
          added.add(handle);
        }
      }
    }
    pollsByHandle = next;
    if (!added.isEmpty()) {
      log.warnThrottled(
          "omitted volumes",
          """
          the last %d polls had no report, or null, for %d volumes, such as %s, so their \
          health is stale. Return VolumeHealthReport.HEALTHY for a healthy volume, with its \
          spec.csi.volumeHandle as the key\
          """
              .formatted(POLLS, added.size(), added.stream().limit(NAMES_IN_LOG).toList()));
    }
    return (int) next.values().stream().filter(polls -> polls == POLLS).count();
  }
}
