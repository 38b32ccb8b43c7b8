package io.github.csihealth.examples.controller;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.util.HashMap;
import java.util.Map;

/** The REST API of a storage vendor. Yours will look different. */
final class VendorApi {

  private static final int TIMEOUT_MILLIS = 10_000;

  private final URL volumes;

  /**
   * Creates a client of the API.
   *
   * @param volumes the URL that returns a list such as {@code [{"id": "vol-1", "state":
   *     "offline"}]}
   */
  VendorApi(URL volumes) {
    this.volumes = volumes;
  }

  /** The health of all volumes, by volume handle. */
  Map<String, VolumeHealthReport> health() throws IOException {
    URLConnection connection = volumes.openConnection();
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    try (InputStream response = connection.getInputStream()) {
      var reports = new HashMap<String, VolumeHealthReport>();
      for (JsonNode volume : new ObjectMapper().readTree(response)) {
        reports.put(volume.path("id").asText(), report(volume));
      }
      return reports;
    }
  }

  private static VolumeHealthReport report(JsonNode volume) {
    String state = volume.path("state").asText();
    String detail = volume.path("detail").asText();
    return switch (state) {
      case "online" -> VolumeHealthReport.HEALTHY;
      case "rebuilding" ->
          VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Rebuilding", detail));
      case "offline" ->
          VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "Offline", detail));
      default -> VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, state, detail));
    };
  }
}
