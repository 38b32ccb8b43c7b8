package io.github.csihealth.examples.controller;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLEncoder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The REST API of a storage vendor. Yours will look different. */
final class VendorApi {

  private static final Logger LOG = LoggerFactory.getLogger(VendorApi.class);

  private static final int INVENTORY_TIMEOUT_MILLIS = 10_000;
  private static final int LOOKUP_TIMEOUT_MILLIS = 1_000;
  private static final int MAX_LOOKUPS = 10;

  static final VolumeHealthReport DELETED =
      VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "VolumeNotFound", ""));

  private final URL volumes;

  /**
   * Creates a client of the API.
   *
   * @param volumes the URL that returns a list such as {@code [{"id": "vol-1", "state":
   *     "offline"}]}. With the query {@code ?id=vol-1}, it looks up that one volume, whose state is
   *     {@code not-found} if it was deleted
   */
  VendorApi(URL volumes) {
    this.volumes = volumes;
  }

  /**
   * Returns the health of the volumes, by volume handle. An inventory can lag, so only a lookup
   * proves that a volume which it omits was deleted. A volume that is not in the result keeps its
   * last known health.
   */
  Map<String, VolumeHealthReport> health(List<String> handles) throws IOException {
    Map<String, VolumeHealthReport> reports = inventory();
    List<String> omitted = handles.stream().filter(handle -> !reports.containsKey(handle)).toList();
    if (reports.isEmpty() || omitted.size() > MAX_LOOKUPS) {
      return reports; // This looks like an outage, in which a lookup could be wrong too.
    }
    for (String handle : omitted) {
      try {
        reports.put(handle, lookUp(handle));
      } catch (IOException e) {
        LOG.warn("cannot look up volume {}: {}", handle, e.toString());
      }
    }
    return reports;
  }

  /**
   * Returns the health of one volume, which is {@link #DELETED} if the vendor says so.
   *
   * @throws IOException if the response is not about this volume. Even a 404 proves no deletion,
   *     because a proxy may have sent it
   */
  VolumeHealthReport lookUp(String handle) throws IOException {
    URL url = URI.create(volumes + "?id=" + URLEncoder.encode(handle, UTF_8)).toURL();
    VolumeHealthReport report = read(url, LOOKUP_TIMEOUT_MILLIS).get(handle);
    if (report == null) {
      throw new IOException("the vendor's response does not mention volume " + handle);
    }
    return report;
  }

  /**
   * Returns the health of the volumes that the vendor lists, by volume handle.
   *
   * @throws IOException if the request fails, or the response is not a list of volumes with IDs. A
   *     driver's list RPC would report each volume that is missing from the result as healthy
   */
  Map<String, VolumeHealthReport> inventory() throws IOException {
    return read(volumes, INVENTORY_TIMEOUT_MILLIS);
  }

  private static Map<String, VolumeHealthReport> read(URL url, int timeoutMillis)
      throws IOException {
    URLConnection connection = url.openConnection();
    connection.setConnectTimeout(timeoutMillis);
    connection.setReadTimeout(timeoutMillis);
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
      case "not-found" -> DELETED;
      default -> VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, state, detail));
    };
  }
}
