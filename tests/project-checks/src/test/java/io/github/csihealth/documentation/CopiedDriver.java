package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.commons.support.ReflectionSupport.newInstance;

import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A driver that users copy from us, running on a backend with two volumes that a test can break.
 */
abstract class CopiedDriver implements AutoCloseable {

  private static final Pattern EXAMPLE =
      Pattern.compile("(?s)(?:<pre>\\{@code|```java)\n(.*?)(?:}</pre>|```)");

  static final Path GUIDE = ROOT.resolve("docs/drivers.md");

  final Path folder;
  final UnixEndpoint endpoint;
  private final URLClassLoader loader;
  private UnixServer server;

  /** The volume that {@link #deleteVolume} deletes. */
  String volumeId = "vol-1";

  /** A volume that stays healthy. */
  String otherVolumeId = "vol-2";

  CopiedDriver(Path folder, Path classes) throws IOException {
    this.folder = folder;
    endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    loader = new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader());
  }

  /** Deletes a volume on the backend, without the driver's knowledge. */
  abstract void deleteVolume() throws IOException;

  abstract void restoreVolume() throws IOException;

  abstract void disconnectBackend() throws IOException;

  abstract void reconnectBackend() throws IOException;

  /** Makes the storage check of a disconnected driver fail, until the backend is reconnected. */
  void breakStorageCheck() throws IOException {
    throw new UnsupportedOperationException("the driver has no storage source");
  }

  final Class<?> load(String name) throws ClassNotFoundException {
    return loader.loadClass(name);
  }

  /** Takes over the running server, to close it later. */
  final void started(UnixServer server) {
    this.server = server;
  }

  @Override
  public final void close() throws IOException {
    server.close();
    loader.close();
  }

  /** Returns the only example of the page that contains this text. */
  static String example(Path page, String text) throws IOException {
    List<String> examples =
        EXAMPLE
            .matcher(Files.readString(page))
            .results()
            .map(example -> example.group(1).replaceAll("(?m)^ *\\* ?", ""))
            .filter(code -> code.contains(text))
            .toList();
    assertThat(examples).as("the examples in %s with %s", page, text).hasSize(1);
    return examples.get(0);
  }

  /** Compiles statements that start a driver, and the members that they use, into a context. */
  final DriverContext compile(String startup, String members) throws Exception {
    String source =
        """
        import io.github.csihealth.csi.driver.*;
        import io.github.csihealth.csi.mount.*;
        import io.github.csihealth.csi.unix.*;
        import io.github.csihealth.model.*;
        import io.grpc.*;
        import java.io.IOException;
        import java.nio.file.*;
        import java.time.Duration;
        import java.util.*;
        import java.util.concurrent.*;

        class Example extends io.github.csihealth.documentation.DriverContext {
          protected UnixServer start(UnixEndpoint endpoint) throws Exception {
            %s
          }
          %s
        }
        """
            .formatted(startup, members);
    Javac.compile(List.of(Files.writeString(folder.resolve("Example.java"), source)), folder);
    return (DriverContext) newInstance(load("Example"));
  }
}
