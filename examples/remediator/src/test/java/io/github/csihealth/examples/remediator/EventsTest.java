package io.github.csihealth.examples.remediator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

@Timeout(600)
@Isolated("It reads all that is logged.")
class EventsTest {

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @AutoClose private final KubernetesClient client = Clients.withoutRetries(server);

  @Test
  void theTextOfAFailedEventIsLogged() {
    server.failNext(1, ApiRequest.matching("create", "events", ""), Fault.status(400, "Denied"));
    var events = new Events(client, /* isDryRun= */ false);
    PrintStream before = System.err;
    var log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      assertThatThrownBy(
              () -> events.publish("shop", "data", /* uid= */ "1", "EvictionBlocked", "one\ntwo"))
          .isInstanceOf(KubernetesClientException.class);
    } finally {
      System.setErr(before);
    }
    assertThat(log.toString(UTF_8)).contains("WARN", "shop/data EvictionBlocked: one two");
  }
}
