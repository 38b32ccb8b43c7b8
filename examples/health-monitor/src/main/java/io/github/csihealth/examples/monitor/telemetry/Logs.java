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
   * In the native binary, {@code System.Logger} goes through this logger. The field keeps it from
   * being collected with its level.
   */
  private static final java.util.logging.Logger JDK_LOGGER =
      java.util.logging.Logger.getLogger("io.github.csihealth");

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
    context.getLogger("io.github.csihealth").setLevel(verbosity >= 4 ? Level.DEBUG : Level.INFO);
    JDK_LOGGER.setLevel(verbosity >= 4 ? java.util.logging.Level.FINE : null);
    // fabric8 logs stack traces for errors that the monitor logs in one line.
    context.getLogger("io.fabric8").setLevel(Level.OFF);
    // So does the exporter when a scrape times out, which Prometheus shows in its "up" metric.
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
