package io.github.csihealth.examples.monitor.cli;

import io.github.csihealth.examples.monitor.kubernetes.ConnectionFlags.RequestTimeout;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.TypeConversionException;

/** Parses flags in Go syntax, where it differs from picocli's. */
final class GoFlags {

  private static final Pattern LONG_FLAG_WITH_ONE_DASH =
      Pattern.compile("-[a-z][a-z0-9_-]+(=.*)?", Pattern.DOTALL);

  /**
   * Matches a number (group 1) with its unit (group 2), such as {@code 1m} or {@code 30s} in {@code
   * 1m30s}. Go accepts both the micro sign and the Greek letter mu.
   */
  private static final Pattern DURATION_PART =
      Pattern.compile("(\\d+(?:\\.\\d*)?|\\.\\d+)(ns|us|\\u00b5s|\\u03bcs|ms|s|m|h)");

  private GoFlags() {}

  /** Rewrites {@code -flag} to {@code --flag}, because Go accepts both. */
  static String withTwoDashes(String argument) {
    return LONG_FLAG_WITH_ONE_DASH.matcher(argument).matches() ? "-" + argument : argument;
  }

  /** Parses a Go duration, which must be greater than zero. */
  static Duration toDuration(String text) {
    Matcher part = DURATION_PART.matcher(text);
    double nanos = 0;
    int end = 0;
    while (part.find() && part.start() == end) {
      nanos += Double.parseDouble(part.group(1)) * nanosPerUnit(part.group(2));
      end = part.end();
    }
    boolean isFullyParsed = end == text.length();
    if (!isFullyParsed || nanos < 1) {
      throw new TypeConversionException(
          "'" + text + "' is not a duration greater than 0: write it like 300ms, 15s or 1m30s");
    }
    return Duration.ofNanos((long) nanos);
  }

  /**
   * Parses a timeout as kubectl does: it may be zero, and a number without a unit means seconds.
   */
  static RequestTimeout toRequestTimeout(String text) {
    String withUnit = text.matches("\\d+") ? text + "s" : text;
    boolean isZero = withUnit.matches("0+(ms|s|m|h)");
    return new RequestTimeout(isZero ? Duration.ZERO : toDuration(withUnit));
  }

  static boolean toBoolean(String text) {
    return switch (text) {
      case "1", "t", "T", "true", "TRUE", "True" -> true;
      case "0", "f", "F", "false", "FALSE", "False" -> false;
      default -> throw new TypeConversionException("'" + text + "' is neither true nor false");
    };
  }

  private static double nanosPerUnit(String unit) {
    return switch (unit) {
      case "h" -> 3600e9;
      case "m" -> 60e9;
      case "s" -> 1e9;
      case "ms" -> 1e6;
      case "ns" -> 1;
      default -> 1e3; // All spellings of a microsecond.
    };
  }
}
