package io.github.csihealth.examples.monitor.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.github.csihealth.examples.monitor.Program;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What another program logs with the monitor's jar at the start of its class path. */
@Timeout(600)
class DefaultLogLevelIT {

  /** It sets no level, so Logback's default applies. */
  private static final String CONFIGURATION =
      """
      <configuration>
        <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
          <encoder><pattern>own %msg%n</pattern></encoder>
        </appender>
        <root><appender-ref ref="console"/></root>
      </configuration>
      """;

  @TempDir private Path folder;

  /** Logs as the SDK does. */
  public static final class Host {
    private Host() {}

    public static void main(String[] args) {
      System.getLogger("io.github.csihealth").log(System.Logger.Level.DEBUG, "decision");
      System.getLogger("io.github.csihealth").log(System.Logger.Level.INFO, "transition");
    }
  }

  /** Accepts Logback's defaults. */
  public static final class HostConfigurator extends ContextAwareBase implements Configurator {
    @Override
    public ExecutionStatus configure(LoggerContext context) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
  }

  @Test
  void withoutAConfigurationTheLevelIsInfo() throws Exception {
    assertThat(logOfHost()).singleElement().asString().endsWith("transition");
  }

  @Test
  void aFileOnTheClassPathWins() throws Exception {
    Files.writeString(folder.resolve("logback.xml"), CONFIGURATION);
    assertThat(logOfHost()).containsExactly("own decision", "own transition");
  }

  @Test
  void aFileInASystemPropertyWins() throws Exception {
    Path file = Files.writeString(folder.resolve("own.xml"), CONFIGURATION);
    assertThat(logOfHost("-Dlogback.configurationFile=" + file))
        .containsExactly("own decision", "own transition");
  }

  @Test
  void anotherConfiguratorWins() throws Exception {
    copyToFolder(HostConfigurator.class);
    Path services = Files.createDirectories(folder.resolve("META-INF/services"));
    Files.writeString(
        services.resolve(Configurator.class.getName()), HostConfigurator.class.getName());
    assertThat(logOfHost()).hasSize(2).first().asString().endsWith("decision");
  }

  private List<String> logOfHost(String... options) throws Exception {
    copyToFolder(Host.class);
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.add("--class-path=target/health-monitor.jar" + File.pathSeparator + folder);
    command.add(Host.class.getName());
    Program host = Program.spawn(new ProcessBuilder(command).redirectErrorStream(true));
    assertThat(host.code()).as(host.out()).isZero();
    return host.out().lines().toList();
  }

  /** Copies a class, because its own folder also has the tests' Logback configuration. */
  private void copyToFolder(Class<?> type) throws IOException {
    String file = type.getName().replace('.', '/') + ".class";
    Files.createDirectories(folder.resolve(file).getParent());
    try (InputStream bytes = type.getResourceAsStream("/" + file)) {
      Files.copy(bytes, folder.resolve(file));
    }
  }
}
