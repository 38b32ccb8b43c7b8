package example;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;

/** Replace this with your storage API. It reads JSON such as {"vol-1": "offline"} from a URL. */
class Vendor {
  static Map<String, VolumeHealthReport> health(String url) throws IOException {
    var connection = URI.create(url).toURL().openConnection();
    connection.setConnectTimeout(10_000);
    connection.setReadTimeout(10_000);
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
      default -> VolumeHealthReport.UNKNOWN;
    };
  }
}
