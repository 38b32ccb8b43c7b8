package io.github.csihealth.examples.controller;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.javaoperatorsdk.operator.Operator;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.util.ClientBuilder;
import io.kubernetes.client.util.KubeConfig;
import java.io.IOException;
import java.io.StringReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** All controllers do the same work. */
@Timeout(60)
class ControllersTest {

  private static final String DRIVER = "csi.vendor.com";
  private static final Duration INTERVAL = Duration.ofMillis(20);

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final KubernetesClient client =
      new KubernetesClientBuilder().withConfig(Config.fromKubeconfig(server.kubeconfig())).build();
  private final AtomicInteger polls = new AtomicInteger();
  private HttpServer vendor;
  private volatile int vendorStatus = 200;
  private volatile String vendorAnswer = "[]";

  @BeforeEach
  void start() throws IOException {
    server.boundClaim("shop", "data", DRIVER, "vol-1");
    server.boundClaim("shop", "foreign", "csi.other.com", "vol-1");
    // The claim was deleted and created again, and the volume of the first one was kept.
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "a-kept-volume"},
         "spec": {"csi": {"driver": "csi.vendor.com", "volumeHandle": "vol-0"},
           "claimRef": {"namespace": "shop", "name": "data", "uid": "the-first-claim"}},
         "status": {"phase": "Released"}}
        """);
    vendor = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    vendor.createContext(
        "/volumes",
        exchange -> {
          polls.incrementAndGet();
          byte[] body = vendorAnswer.getBytes(UTF_8);
          exchange.sendResponseHeaders(vendorStatus, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    vendor.start();
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
    vendor.stop(0);
  }

  private VendorApi api() throws IOException {
    return new VendorApi(
        URI.create("http://127.0.0.1:" + vendor.getAddress().getPort() + "/volumes").toURL());
  }

  @Test
  void theControllerWithInformersBringsHealthToClaims() throws Exception {
    VendorApi api = api();
    expectHealthFollowsTheVendor(
        () -> InformerController.run(client, HealthLoop.of(DRIVER, api, INTERVAL)));
  }

  @Test
  void theControllerWithTheOfficialClientBringsHealthToClaims() throws Exception {
    VendorApi api = api();
    var config = KubeConfig.loadKubeConfig(new StringReader(server.kubeconfig()));
    ApiClient official = ClientBuilder.kubeconfig(config).build();
    expectHealthFollowsTheVendor(
        () -> OfficialClientController.run(official, HealthLoop.of(DRIVER, api, INTERVAL)));
  }

  private interface Controller {
    void run() throws InterruptedException;
  }

  private void expectHealthFollowsTheVendor(Controller controller) throws InterruptedException {
    var thread =
        new Thread(
            () -> {
              try {
                controller.run();
              } catch (InterruptedException e) {
                // This is how the test ends it.
              }
            });
    thread.start();
    try {
      expectHealthFollowsTheVendor();
      while (!server.list("events").toString().contains("VolumeHealthRecovered")) {
        Thread.sleep(5);
      }
      assertThat(server.requestCount("list", "events", "")).isEqualTo(1);
    } finally {
      thread.interrupt();
      thread.join();
    }
  }

  @Test
  void theReconcilerOfTheOperatorSdkBringsHealthToClaims() throws Exception {
    var operator =
        new Operator(options -> options.withKubernetesClient(client).withCloseClientOnStop(false));
    operator.register(new ClaimReconciler(client, DRIVER, api(), INTERVAL));
    operator.start();
    try {
      expectHealthFollowsTheVendor();
    } finally {
      operator.stop();
    }
  }

  private void expectHealthFollowsTheVendor() throws InterruptedException {
    vendorAnswer = "[{\"id\": \"vol-1\", \"state\": \"rebuilding\", \"detail\": \"2 of 3\"}]";
    awaitHealth("Degraded/Rebuilding: 2 of 3");

    vendorAnswer = "[{\"id\": \"vol-1\", \"state\": \"offline\"}]";
    awaitHealth("Inaccessible/Offline");

    // An API that fails, or a state that nobody knows, is no recovery.
    vendorStatus = 503;
    awaitPolls(3);
    vendorAnswer = "[{\"id\": \"vol-1\", \"state\": \"haunted\"}]";
    vendorStatus = 200;
    awaitPolls(3);
    assertThat(health("data")).containsExactly("Inaccessible/Offline");

    vendorAnswer = "[{\"id\": \"vol-1\", \"state\": \"online\"}]";
    awaitHealth();

    assertThat(health("foreign")).isEmpty();
  }

  private void awaitPolls(int count) throws InterruptedException {
    int end = polls.get() + count;
    while (polls.get() < end) {
      Thread.sleep(5);
    }
  }

  private void awaitHealth(String... conditions) throws InterruptedException {
    while (!health("data").equals(List.of(conditions))) {
      Thread.sleep(5);
    }
  }

  private List<String> health(String claim) {
    String json = server.get("persistentvolumeclaims", "shop", claim).orElseThrow();
    return Claim.parse(json).health().conditions().stream().map(Object::toString).toList();
  }
}
