import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class VendorTest {
  private static final String INVENTORY = "{\"listed\": \"online\"}";

  @Test
  void onlyALookupProvesADeletion() throws IOException {
    var reports = health(INVENTORY, List.of("listed", "failing", "deleted"));
    assertEquals(Set.of("listed", "deleted"), reports.keySet());
    assertEquals("[Inaccessible/VolumeNotFound]", reports.get("deleted").conditions().toString());
  }

  @Test
  void anInventoryThatIsEmptyOrOmitsManyVolumesIsAnOutage() throws IOException {
    assertEquals(Map.of(), health("{}", List.of("deleted")));
    List<String> eleven = IntStream.range(0, 11).mapToObj(i -> "vol-" + i).toList();
    assertEquals(Set.of("listed"), health(INVENTORY, eleven).keySet());
  }

  /** Polls a storage API whose lookups find no volume. The lookup of "failing" gets a bare 404. */
  private static Map<String, VolumeHealthReport> health(String inventory, List<String> handles) throws IOException {
    var api = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    api.createContext("/", exchange -> {
      String query = exchange.getRequestURI().getQuery();
      String body = query == null ? inventory : "{\"%s\": \"not-found\"}".formatted(query.substring("id=".length()));
      exchange.sendResponseHeaders("id=failing".equals(query) ? 404 : 200, 0);
      exchange.getResponseBody().write(body.getBytes(UTF_8));
      exchange.close();
    });
    api.start();
    try {
      return Vendor.health("http://127.0.0.1:" + api.getAddress().getPort() + "/", handles);
    } finally {
      api.stop(0);
    }
  }
}
