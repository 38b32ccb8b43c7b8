package io.github.csihealth.csi.unix;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.github.csihealth.csi.unix.internal.Transport;
import io.github.csihealth.csi.unix.internal.TransportProvider;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which gRPC transport is chosen: the application's grpc-netty or grpc-netty-shaded, or else that
 * of a provider, as the testkit registers one. Each test has a class loader of its own, which is
 * not the context class loader.
 */
class TransportsTest {
  @TempDir Path folder;

  /** Either start would throw if it used the registered provider. */
  @Test
  void theTransportOfTheApplicationComesFirst() throws Exception {
    register(BrokenProvider.class.getName());
    startWithoutJars(List.of());
    startWithoutJars(List.of("grpc-netty")); // Leaves grpc-netty-shaded.
  }

  @Test
  void aProviderIsUsedIfTheApplicationHasNoTransport() throws IOException {
    register(BrokenProvider.class.getName());
    assertThatIllegalStateException()
        .isThrownBy(this::startWithoutTransports)
        .withMessage("cannot start the testkit's gRPC transport")
        .havingCause()
        .withMessage("no threads");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "example.MissingProvider"})
  void withoutAProviderTheErrorSaysWhatToAdd(String provider) throws IOException {
    register(provider);
    assertThatIllegalStateException()
        .isThrownBy(this::startWithoutTransports)
        .withMessageStartingWith("Unix sockets need a gRPC transport. Add io.grpc:");
  }

  private void register(String provider) throws IOException {
    Path services = Files.createDirectories(folder.resolve("META-INF/services"));
    Files.writeString(services.resolve(TransportProvider.class.getName()), provider);
  }

  private void startWithoutTransports() throws Exception {
    startWithoutJars(List.of("grpc-netty", "grpc-netty-shaded"));
  }

  private void startWithoutJars(List<String> artifacts) throws Exception {
    var classPath = new ArrayList<>(List.of(folder.toUri().toURL()));
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      Path path = Path.of(entry);
      String nameWithoutVersion = path.getFileName().toString().replaceFirst("-\\d.*", "");
      if (!artifacts.contains(nameWithoutVersion)) {
        classPath.add(path.toUri().toURL());
      }
    }
    try (var loader =
        new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Class<?> application = loader.loadClass(Application.class.getName());
      ((Runnable) application.getConstructor().newInstance()).run();
    }
  }

  public static final class Application implements Runnable {
    @Override
    public void run() {
      Transports.start("test", /* threads= */ 1, transport -> transport).stop();
    }
  }

  public static final class BrokenProvider implements TransportProvider {
    @Override
    public Transport create(String name, int threads) {
      throw new IllegalStateException("no threads");
    }
  }
}
