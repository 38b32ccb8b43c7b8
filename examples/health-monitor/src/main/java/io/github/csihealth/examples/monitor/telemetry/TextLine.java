package io.github.csihealth.examples.monitor.telemetry;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import ch.qos.logback.core.util.CachingDateFormatter;
import com.google.common.base.Strings;
import io.github.csihealth.examples.monitor.base.Errors;
import java.time.ZoneOffset;

/**
 * Formats a log entry as one line of text. Line breaks become spaces, including those of a stack
 * trace.
 */
final class TextLine extends LayoutBase<ILoggingEvent> {

  private static final int LEVEL_WIDTH = "ERROR".length();

  private final CachingDateFormatter time =
      new CachingDateFormatter("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", ZoneOffset.UTC);

  @Override
  public String doLayout(ILoggingEvent event) {
    String logger = event.getLoggerName();
    String text =
        event.getFormattedMessage() + "\n" + ThrowableProxyUtil.asString(event.getThrowableProxy());
    return String.join(
            " ",
            time.format(event.getTimeStamp()),
            Strings.padEnd(event.getLevel().toString(), LEVEL_WIDTH, ' '),
            logger.substring(logger.lastIndexOf('.') + 1),
            Errors.UNPRINTABLE.collapseFrom(text.stripTrailing(), ' '))
        + System.lineSeparator();
  }
}
