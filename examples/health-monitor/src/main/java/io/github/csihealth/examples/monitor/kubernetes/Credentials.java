package io.github.csihealth.examples.monitor.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Comparators;
import io.fabric8.kubernetes.client.OAuthTokenProvider;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.ExitException.Code;
import io.github.csihealth.examples.monitor.telemetry.Reminder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The token of a user in a kubeconfig. It is read again every minute, since others replace it. That
 * of a program is used until it expires.
 */
final class Credentials implements OAuthTokenProvider {

  private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);
  private static final Duration FRESH = Duration.ofMinutes(1);

  /** The user in the kubeconfig, as it is now. */
  interface User {
    ObjectNode read() throws ExitException;
  }

  private final User user;
  private final InstantSource clock;
  private final Reminder reminder = new Reminder(Duration.ofMinutes(10));

  /** Has a token, and perhaps a certificate and the time at which both expire. */
  private JsonNode known;

  private Instant end;

  Credentials(User user, InstantSource clock) throws ExitException {
    this.user = user;
    this.clock = clock;
    known = read();
    end = end(known);
  }

  static boolean areIn(JsonNode user) {
    return user.hasNonNull("tokenFile") || user.hasNonNull("token") || user.hasNonNull("exec");
  }

  /** The fields of a user with the certificate that the program gave, if any. */
  ObjectNode certificate() {
    var fields = JsonNodeFactory.instance.objectNode();
    if (known.hasNonNull("clientCertificateData")) {
      fields.set("client-certificate-data", known.get("clientCertificateData"));
      fields.set("client-key-data", known.get("clientKeyData"));
    }
    return fields;
  }

  @Override
  public synchronized String getToken() {
    if (clock.instant().isAfter(end)) {
      try {
        known = read();
        end = end(known);
      } catch (ExitException | RuntimeException e) {
        end = clock.instant().plus(FRESH);
        if (reminder.isDue("failure")) {
          // The message of another exception may quote credentials.
          LOG.warn(
              "the credentials stay as they are: {}",
              e instanceof ExitException ? e.getMessage() : "the kubeconfig cannot be read");
        }
      }
    }
    return known.path("token").asText();
  }

  private Instant end(JsonNode credentials) {
    Instant now = clock.instant();
    String expiration = credentials.path("expirationTimestamp").asText();
    return expiration.isEmpty()
        ? now.plus(FRESH)
        // By another clock, it may have expired already.
        : Comparators.max(Instant.parse(expiration), now.plusSeconds(10));
  }

  private JsonNode read() throws ExitException {
    ObjectNode now = user.read();
    String file = now.path("tokenFile").asText();
    if (!file.isEmpty()) {
      return JsonNodeFactory.instance.objectNode().put("token", readToken(Path.of(file)));
    }
    return now.path("token").asText().isEmpty() && now.hasNonNull("exec")
        ? CredentialProgram.run(now.get("exec"))
        : now;
  }

  private static String readToken(Path file) throws ExitException {
    try {
      String token = Files.readString(file).strip();
      if (!token.isEmpty()) {
        return token;
      }
    } catch (IOException e) {
      // It is the same as if it was empty.
    }
    throw new ExitException(
        Code.USAGE, "the tokenFile %s of the kubeconfig has no token".formatted(file));
  }
}
