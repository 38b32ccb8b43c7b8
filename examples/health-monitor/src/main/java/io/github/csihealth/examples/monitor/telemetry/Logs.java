package io.github.csihealth.examples.monitor.telemetry;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Configures logging, which goes to standard error. */
public final class Logs {

  /** The format of a log line. */
  public enum Format {
    text,
    json
  }

  /**
   * The logger that the SDK's {@code System.Logger} uses in the native binary. java.util.logging
   * holds loggers only weakly, so without this field, the logger and its level could be garbage
   * collected.
   */
  private static final java.util.logging.Logger JDK_LOGGER =
      java.util.logging.Logger.getLogger("io.github.csihealth");

  private static final int DEBUG_VERBOSITY = 4;

  private Logs() {}

  /**
   * Configures logging for the whole JVM.
   *
   * @param verbosity like -v of Kubernetes components: 4 or higher enables the monitor's debug
   *     logs. Debug logs of libraries stay disabled, because they may contain credentials
   */
  public static void configure(int verbosity, Format format) {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.INFO);
    boolean isDebug = verbosity >= DEBUG_VERBOSITY;
    context.getLogger("io.github.csihealth").setLevel(isDebug ? Level.DEBUG : Level.INFO);
    JDK_LOGGER.setLevel(isDebug ? java.util.logging.Level.FINE : null); // Null inherits the level.
    // fabric8 logs stack traces for errors that the monitor logs in one line.
    context.getLogger("io.fabric8").setLevel(Level.OFF);
    // The exporter logs a stack trace when a scrape times out, which the "up" metric already shows.
    context.getLogger("io.prometheus.metrics.exporter").setLevel(Level.OFF);
    var appender = new ConsoleAppender<ILoggingEvent>();
    appender.setContext(context);
    appender.setTarget("System.err");
    appender.setEncoder(encoder(context, format));
    appender.start();
    context.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
    SLF4JBridgeHandler.removeHandlersForRootLogger(); // gRPC uses java.util.logging.
    SLF4JBridgeHandler.install();
  }

  /** Disables logging, for a command that prints its own output. */
  public static void silence() {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.getLogger(Logger.ROOT_LOGGER_NAME).detachAndStopAllAppenders();
  }

  private static Encoder<ILoggingEvent> encoder(LoggerContext context, Format format) {
    if (format == Format.json) {
      var json = new JsonEncoder();
      json.setWithSequenceNumber(false);
      json.setWithNanoseconds(false);
      json.setWithContext(false);
      json.setWithMDC(false);
      json.setWithMessage(false);
      json.setWithFormattedMessage(true);
      json.setContext(context);
      json.start();
      return json;
    }
    var text = new LayoutWrappingEncoder<ILoggingEvent>();
    text.setLayout(new TextLine());
    text.setCharset(UTF_8);
    text.setContext(context);
    text.start();
    return text;
  }
}
