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

  /**
   * The health of all volumes, by volume handle.
   *
   * @throws IOException if the request fails, or the response is not a list of volumes with IDs. A
   *     driver's list RPC would report each volume that is missing from the result as healthy
   */
  Map<String, VolumeHealthReport> health() throws IOException {
    URLConnection connection = volumes.openConnection();
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    try (InputStream response = connection.getInputStream()) {
      JsonNode list = new ObjectMapper().readTree(response);
      if (!list.isArray()) {
        throw new IOException("the vendor's response is not a list of volumes");
      }
      var reports = new HashMap<String, VolumeHealthReport>();
      for (JsonNode volume : list) {
        String id = volume.path("id").asText(/* defaultValue= */ "");
        if (id.isEmpty()) {
          throw new IOException("the vendor's list has an entry without an ID");
        }
        reports.put(id, report(volume));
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
