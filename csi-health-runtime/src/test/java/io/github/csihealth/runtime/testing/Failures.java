package io.github.csihealth.runtime.testing;

import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/** A sample of failed responses, in which each usual status code and each kind of body occurs. */
public final class Failures {
  private static final String TEXT = "request blocked";

  private Failures() {}

  /** Each row is a status code and a body. */
  public static Stream<Arguments> sample() {
    return Stream.of(
        Arguments.of(200, Gateway.PAGE),
        Arguments.of(200, "{}"),
        Arguments.of(200, ""),
        Arguments.of(302, ""),
        Arguments.of(400, TEXT),
        Arguments.of(401, status("Unauthorized")),
        Arguments.of(403, status("User \\\"system:unauthenticated\\\" cannot get")),
        Arguments.of(403, TEXT),
        Arguments.of(404, Gateway.PAGE),
        Arguments.of(404, ""),
        Arguments.of(405, "{}"),
        Arguments.of(408, ""),
        Arguments.of(409, "{}"),
        Arguments.of(409, Gateway.PAGE),
        Arguments.of(410, status("Expired")),
        Arguments.of(410, TEXT),
        Arguments.of(413, Gateway.PAGE),
        Arguments.of(415, ""),
        Arguments.of(422, status("Invalid")),
        Arguments.of(429, TEXT),
        Arguments.of(500, status("Internal error")),
        Arguments.of(502, Gateway.PAGE),
        Arguments.of(503, TEXT),
        Arguments.of(504, "{}"));
  }

  private static String status(String message) {
    return "{\"kind\": \"Status\", \"status\": \"Failure\", \"message\": \"" + message + "\"}";
  }
}
