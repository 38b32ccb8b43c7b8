package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import java.util.ArrayList;
import java.util.List;

/** Builds responses to {@code NodeGetStorageHealth}, and logs the conditions that do not fit. */
final class StorageResponses {

  private static final String NO_ROOM =
      "a response has at most 16 entries, of which a condition with only an access mode takes 2, and one with only a volume mode 4. These conditions do not fit, wholly or in part: ";

  private StorageResponses() {}

  /**
   * Converts a report, as {@link HealthMapping#toMessage(StorageHealthReport)} does.
   *
   * @param report a report without secrets
   * @param log a log that is used for nothing else
   */
  static NodeGetStorageHealthResponse of(StorageHealthReport report, ProblemLog log) {
    NodeGetStorageHealthResponse response = HealthMapping.toMessage(report);
    List<StorageBackendHealth> sent = entriesWithoutMessages(response);
    var omitted = new ArrayList<StorageHealthCondition>();
    for (StorageHealthCondition condition : report.faults()) {
      var alone = HealthMapping.toMessage(StorageHealthReport.of(condition));
      if (!sent.containsAll(entriesWithoutMessages(alone))) {
        // A message that changes with each call must not make this a new problem.
        omitted.add(condition.with(condition.reason(), /* message= */ ""));
      }
    }
    if (omitted.isEmpty()) {
      log.clear(ProblemLog.NO_VOLUME);
    } else {
      log.report(ProblemLog.NO_VOLUME, /* key= */ omitted.toString(), NO_ROOM + omitted);
    }
    return response;
  }

  private static List<StorageBackendHealth> entriesWithoutMessages(
      NodeGetStorageHealthResponse response) {
    return response.getBackendHealthList().stream()
        .map(entry -> entry.toBuilder().clearMessage().build())
        .toList();
  }
}
