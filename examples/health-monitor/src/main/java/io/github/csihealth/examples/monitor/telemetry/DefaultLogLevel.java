package io.github.csihealth.examples.monitor.telemetry;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.util.DefaultJoranConfigurator;
import java.util.ServiceLoader;
import org.slf4j.Logger;

/**
 * Sets the log level to INFO for a program that has the monitor's jar on its class path, and does
 * not configure Logback. Logback's own default is DEBUG. The monitor itself uses {@link Logs}.
 *
 * <p>Logback loads this class as a service. A {@code logback.xml} in the jar would be simpler, but
 * it could hide the program's own file.
 */
public final class DefaultLogLevel extends DefaultJoranConfigurator {

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (hasOtherConfigurator()) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    ExecutionStatus status = super.configure(context); // Applies the program's file, if it has one.
    boolean hasFile = status == ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    if (!hasFile) {
      context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.INFO);
    }
    return status;
  }

  private static boolean hasOtherConfigurator() {
    return ServiceLoader.load(Configurator.class, Configurator.class.getClassLoader()).stream()
        .anyMatch(provider -> provider.type() != DefaultLogLevel.class);
  }
}
