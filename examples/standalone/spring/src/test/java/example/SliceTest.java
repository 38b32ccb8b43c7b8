package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.kubernetes.client.openapi.ApiClient;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.autoconfigure.json.JsonTest;

/** A slice test also creates the beans of {@link Application}, and so starts the monitor. */
@JsonTest
class SliceTest {
  @Test
  void theOnlyClientIsThatOfTheFakeCluster(@Autowired List<ApiClient> clients, @Autowired InMemoryApiServer server) {
    assertEquals(List.of(server.url()), clients.stream().map(ApiClient::getBasePath).toList());
  }
}
