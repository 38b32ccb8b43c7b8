package io.github.csihealth.testkit.internal.apiserver.http;

import com.google.common.base.Splitter;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The parameters of a URL's query. If a parameter is repeated, its first value counts. */
record Query(Map<String, String> parameters) {

  static Query parse(String query) {
    Map<String, String> parameters = new HashMap<>();
    for (String parameter : Splitter.on('&').omitEmptyStrings().split(query)) {
      String[] nameAndValue = parameter.split("=", 2);
      String value = nameAndValue.length == 1 ? "" : decode(nameAndValue[1]);
      parameters.putIfAbsent(decode(nameAndValue[0]), value);
    }
    return new Query(parameters);
  }

  private static String decode(String text) {
    return URLDecoder.decode(text, StandardCharsets.UTF_8);
  }

  /** Returns the value of a parameter, or an empty string if it is absent. */
  String text(String name) {
    return parameters.getOrDefault(name, "");
  }

  boolean has(String name) {
    return parameters.containsKey(name);
  }

  boolean flag(String name) {
    return text(name).equals("true") || text(name).equals("1");
  }

  /** Returns the value of a non-negative integer parameter, or 0 if it is absent or empty. */
  long number(String name) {
    String value = text(name);
    if (!value.matches("\\d{0,18}")) { // Any number with up to 18 digits fits in a long.
      throw ApiException.badRequest(name + " must be a number: \"" + value + "\"");
    }
    return value.isEmpty() ? 0 : Long.parseLong(value);
  }

  /** Returns {@code timeoutSeconds}, which may be negative, or empty if it is absent or 0. */
  Optional<Duration> timeout() {
    String value = text("timeoutSeconds");
    try {
      long seconds = value.isEmpty() ? 0 : Long.parseLong(value);
      return seconds == 0 ? Optional.empty() : Optional.of(Duration.ofSeconds(seconds));
    } catch (NumberFormatException e) {
      throw ApiException.badRequest("timeoutSeconds must be a number: \"" + value + "\"");
    }
  }
}
