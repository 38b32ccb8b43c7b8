package io.github.csihealth.examples.controller;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.contract.ContractEnvironment;
import io.github.csihealth.testkit.contract.ContractOptions;
import io.github.csihealth.testkit.contract.ControllerContract;
import io.github.csihealth.testkit.contract.ControllerUnderTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;

/** The contract for a controller on {@link VendorApi}, with a stub of that API. */
abstract class VendorContract extends ControllerContract {
  static final String DRIVER = "csi.vendor.com";
  static final Duration INTERVAL = Duration.ofMillis(20);

  private HttpServer stub;

  /** Runs the controller until its thread is interrupted. */
  abstract void run(ContractEnvironment env, KubernetesClient client, VendorApi vendor)
      throws Exception;

  @Override
  protected void configure(ContractOptions options) {
    options
        .driverName(DRIVER)
        .histories(1)
        .conditions(
            /* perVolume= */ 1,
            new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Rebuilding", ""),
            new VolumeHealthCondition(VolumeHealthStatusType.INACCESSIBLE, "Offline", ""));
  }

  @Override
  protected ControllerUnderTest start(ContractEnvironment env) throws IOException {
    // A restart of the controller gets the same environment, so one stub serves the whole test.
    if (stub == null) {
      stub = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      stub.createContext("/", exchange -> respond(env, exchange));
      stub.start();
    }
    var vendor =
        new VendorApi(URI.create("http://127.0.0.1:" + stub.getAddress().getPort()).toURL());
    return ControllerUnderTest.loop(() -> {
      try (var client =
          new KubernetesClientBuilder()
              .withConfig(Config.fromKubeconfig(Files.readString(env.kubeconfig())))
              .build()) {
        run(env, client, vendor);
      }
    });
  }

  private static void respond(ContractEnvironment env, HttpExchange exchange) throws IOException {
    var volumes = JsonNodeFactory.instance.arrayNode();
    try {
      env.vendorHealth()
          .forEach((id, conditions) -> {
            var volume = volumes.addObject().put("id", id).put("state", "online");
            for (var condition : conditions) { // There is at most one.
              volume
                  .put("state", condition.reason().toLowerCase(Locale.ROOT))
                  .put("detail", condition.message());
            }
          });
      exchange.sendResponseHeaders(200, 0);
    } catch (IOException e) { // The contract simulates an outage of the vendor.
      exchange.sendResponseHeaders(503, 0);
    }
    exchange.getResponseBody().write(volumes.toString().getBytes(StandardCharsets.UTF_8));
    exchange.close();
  }

  @AfterEach
  void stopStub() {
    stub.stop(0);
  }
}
