package io.github.csihealth.runtime.internal.monitor;

import com.google.common.collect.Sets;
import io.github.csihealth.runtime.internal.supervision.Log;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Logs the volumes for which a source keeps returning no report. Only the polling thread uses it.
 */
final class OmittedVolumes {
  private static final int NAMES_IN_LOG = 3;

  private final Log log;
  private final MissedPolls omissions = new MissedPolls();

  OmittedVolumes(Log log) {
    this.log = log;
  }

  /**
   * Records a successful poll, and logs the volumes whose omissions have just reached the limit.
   *
   * @return the number of volumes that the last {@link MissedPolls#LIMIT} polls have all omitted
   */
  int recordPoll(List<String> handles, Set<String> reported) {
    Set<String> before = omissions.overdue();
    omissions.record(handles.stream().filter(handle -> !reported.contains(handle)).toList());
    Set<String> omitted = omissions.overdue();
    var added = new TreeSet<>(Sets.difference(omitted, before));
    if (!added.isEmpty()) {
      log.warnThrottled(
          "omitted volumes",
          """
          the last %s polls had no report, or null, for %s volumes, such as %s, so their \
          health is stale. Return VolumeHealthReport.HEALTHY for a healthy volume, with its \
          spec.csi.volumeHandle as the key\
          """
              .formatted(
                  MissedPolls.LIMIT, added.size(), added.stream().limit(NAMES_IN_LOG).toList()));
    }
    return omitted.size();
  }
}
