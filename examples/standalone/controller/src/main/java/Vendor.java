import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Replace this with your storage API. It reads an inventory such as {"vol-1": "offline"} from a URL.
 * With "?id=vol-2", that URL looks up one volume, and returns {"vol-2": "not-found"} if it was deleted.
 */
class Vendor {
  private static final System.Logger LOG = System.getLogger(Vendor.class.getName());
  private static final int MAX_LOOKUPS = 10;

  /** Returns the health of the volumes. A volume that is not in the result keeps its last health. */
  static Map<String, VolumeHealthReport> health(String url, List<String> handles) throws IOException {
    var reports = read(url, 10_000);
    var omitted = handles.stream().filter(handle -> !reports.containsKey(handle)).toList();
    if (reports.isEmpty() || omitted.size() > MAX_LOOKUPS) {
      return reports; // This looks like an outage, in which a lookup could be wrong too.
    }
    // An inventory can lag, so only a lookup proves that an omitted volume was deleted.
    for (String handle : omitted) {
      try {
        var found = read(url + "?id=" + URLEncoder.encode(handle, UTF_8), 1_000);
        if (found.containsKey(handle)) {
          reports.put(handle, found.get(handle));
        }
      } catch (IOException e) { // Even a 404 proves nothing, because a proxy may have sent it.
        LOG.log(System.Logger.Level.WARNING, "Cannot look up volume " + handle + ": " + e);
      }
    }
    return reports;
  }

  private static Map<String, VolumeHealthReport> read(String url, int timeoutMillis) throws IOException {
    var connection = URI.create(url).toURL().openConnection();
    connection.setConnectTimeout(timeoutMillis);
    connection.setReadTimeout(timeoutMillis);
    try (var json = connection.getInputStream()) {
      var reports = new HashMap<String, VolumeHealthReport>();
      for (var volume : new ObjectMapper().readTree(json).properties()) {
        reports.put(volume.getKey(), report(volume.getValue().asText()));
      }
      return reports;
    }
  }

  private static VolumeHealthReport report(String state) {
    return switch (state) {
      case "online" -> VolumeHealthReport.HEALTHY;
      case "rebuilding" -> VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Rebuilding", ""));
      case "offline" -> VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "Offline", ""));
      case "not-found" -> VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "VolumeNotFound", ""));
      default -> VolumeHealthReport.UNKNOWN;
    };
  }
}
