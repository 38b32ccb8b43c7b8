package example;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.ProbeRequest;
import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With jars whose versions do not fit, the first call into the library says what to change. */
class MismatchTest {
  @ParameterizedTest
  @CsvSource({
    // call, jars that go first on the class path, what the message names, its cure
    "driver, protobuf-java-3.24.0, protobuf-java-3.24.0.jar, protobuf-java 3.25",
    "service, protobuf-java-3.24.0, protobuf-java-3.24.0.jar, protobuf-java 3.25",
    "node, protobuf-java-3.24.0, protobuf-java-3.24.0.jar, protobuf-java 3.25",
    "poller, protobuf-java-3.24.0, protobuf-java-3.24.0.jar, protobuf-java 3.25",
    "monitor, guava-30.1.1-android, guava-30.1.1-android.jar, 33 or later",
    "watcher, guava-30.1.1-android, guava-30.1.1-android.jar, 33 or later",
    "server, jackson-databind-2.17.3, jackson-databind 2.17.3, jackson-bom",
    "monitor, jackson-databind-2.17.3, jackson-databind 2.17.3, jackson-bom",
    "watcher, jackson-databind-2.17.3, jackson-databind 2.17.3, jackson-bom",
    "text, jackson-databind-2.17.3, jackson-databind 2.17.3, jackson-bom 2.18",
    "text, jackson-core-2.12.7, jackson-core 2.12.7, jackson-bom 2.18",
    "text, jackson-databind-2.12.7, jackson-databind 2.12.7, jackson-bom 2.18",
    "tree, jackson-databind-2.12.7, jackson-databind 2.12.7, jackson-bom 2.18",
    "driver, grpc-api-1.68.1, grpc-api-1.68.1.jar, Add io.grpc:grpc-netty-shaded",
    "driver, grpc-core-1.68.1 grpc-netty-shaded-1.83.1, grpc-core-1.68.1.jar, grpc-bom",
    "driver, grpc-api-1.68.1 grpc-core-1.68.1 grpc-netty-shaded-1.68.1, shaded-1.68.1.jar, 1.75 or later",
    "driver, grpc-api-1.75.0 grpc-core-1.79.0 grpc-netty-1.79.0, grpc-api-1.75.0.jar, grpc-bom",
    "driver, grpc-core-1.79.0 grpc-netty-1.79.0 netty-codec-http2-4.2.15.Final, http2-4.2.15, netty-bom",
    "socket, grpc-core-1.79.0, grpc-api-, Add io.grpc:grpc-netty-shaded"
  })
  void theFirstCallNamesTheJarAndTheCure(
      String call, String oldJars, String namedInMessage, String cure) throws Exception {
    var classPath = new ArrayList<URL>();
    for (String name : oldJars.split(" ")) {
      classPath.add(Path.of("target/dependency", name + ".jar").toUri().toURL());
    }
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      // With the testkit, a socket would fall back on the transport that is embedded there.
      if (!call.equals("socket") || !entry.contains("csi-health-testkit")) {
        classPath.add(Path.of(entry).toUri().toURL());
      }
    }
    try (var loader =
        new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      var first =
          (Runnable)
              loader
                  .loadClass(FirstCall.class.getName())
                  .getConstructor(String.class)
                  .newInstance(call);
      String message = assertThrows(RuntimeException.class, first::run).getMessage();
      assertTrue(message.contains(namedInMessage) && message.contains(cure), message);
    }
  }

  public record FirstCall(String name) implements Runnable {
    @Override
    public void run() {
      switch (name) {
        case "driver" -> {
          try (var driver = FakeDriver.start()) {
            IdentityGrpc.newBlockingStub(driver.channel())
                .withDeadlineAfter(1, TimeUnit.MINUTES)
                .probe(ProbeRequest.getDefaultInstance());
          }
        }
        case "text" -> Claim.parse("{}");
        case "tree" -> Claim.fromTree(JsonNodeFactory.instance.objectNode());
        case "server" -> InMemoryApiServer.start().close();
        case "service" -> HealthService.on(Runnable::run).volumes(request -> Optional.empty());
        case "node" -> HealthService.on(Runnable::run).nodeVolumes(request -> Optional.empty());
        case "poller" -> {
          var unused = HealthPoller.on(null);
        }
        case "monitor" -> HealthMonitor.builder(null, "csi.vendor.com");
        case "watcher" -> HealthWatcher.builder(null);
        case "socket" -> UnixChannel.dial(UnixEndpoint.parse("/none/csi.sock")).close();
        default -> throw new IllegalArgumentException(name);
      }
    }
  }
}
