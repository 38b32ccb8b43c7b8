package example;

import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.runtime.Fabric8;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Exports its metrics as protobuf, to a collector of its own. */
@SpringBootApplication
public class Main {
  public static void main(String[] args) throws Exception {
    var exports = new AtomicInteger();
    var collector = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    collector.createContext(
        "/",
        exchange -> {
          if (exchange.getRequestBody().readAllBytes().length > 0) {
            exports.incrementAndGet();
          }
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    collector.start();
    try {
      String url = "http://127.0.0.1:" + collector.getAddress().getPort();
      SpringApplication.run(Main.class, "--management.otlp.metrics.export.url=" + url).close();
    } finally {
      collector.stop(0);
    }
    if (exports.get() == 0) {
      throw new IllegalStateException("no metrics were exported");
    }
  }

  @Bean
  CommandLineRunner job() {
    return args -> {
      try (var client = new KubernetesClientBuilder().build()) {
        var settings = client.configMaps().inNamespace("shop").withName("settings").get();
        settings.setData(Map.of("state", "done"));
        client.resource(settings).update();
        Storage.reportAndAwaitFailure(Fabric8.api(client));
      }
    };
  }
}
