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

/** The log, on standard error. */
public final class Logs {

  /** The form of a line. */
  public enum Format {
    text,
    json
  }

  private Logs() {}

  /**
   * Sets the log up.
   *
   * @param verbosity as for -v of Kubernetes programs: 4 and more add details of the monitor.
   *     Libraries never say more, since their details may hold credentials
   */
  public static void configure(int verbosity, Format format) {
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.INFO);
    context.getLogger("io.github.csihealth").setLevel(verbosity >= 4 ? Level.DEBUG : Level.INFO);
    // These print stack traces of what the monitor says in one line.
    context.getLogger("io.fabric8").setLevel(Level.OFF);
    // The same if a Prometheus does not wait for an answer. It tells that by its metric "up".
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

  /** For a command that speaks for itself. */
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
