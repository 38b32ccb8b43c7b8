package io.github.csihealth.examples.monitor.kubernetes;

import static com.google.common.net.HttpHeaders.AUTHORIZATION;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Strings;
import com.google.common.collect.Comparators;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.OAuthTokenProvider;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.LogThrottle;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates requests as a kubeconfig user, and refreshes the credentials when they expire or
 * the API server responds with 401. fabric8 would retry with the rejected token.
 *
 * <p>The threads of all requests share an instance. Its lock guards the mutable fields, and is held
 * during a refresh.
 */
final class Credentials implements OAuthTokenProvider, Interceptor {

  private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);

  /** How often token files are reread, and a failed refresh is retried. */
  private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(1);

  /**
   * The least time between refreshes. It keeps clock skew or repeated 401s from running a plugin
   * for every request.
   */
  private static final Duration MIN_INTERVAL = Duration.ofSeconds(10);

  /**
   * A bearer token, a client certificate with its key in PEM, or both. Unused parts are empty.
   *
   * @param expiry null for a stored token, which is reread periodically
   */
  record Value(String token, String certificate, String key, @Nullable Instant expiry) {

    /** The expiry of a plugin's credentials that have none. They are refreshed only after a 401. */
    private static final Instant NEVER = Instant.MAX;

    static Value ofStoredToken(String token) {
      return new Value(token, /* certificate= */ "", /* key= */ "", /* expiry= */ null);
    }

    static Value ofExpiringToken(String token, Instant expiry) {
      return new Value(token, /* certificate= */ "", /* key= */ "", expiry);
    }

    static Value ofPlugin(JsonNode status) {
      String expiry = status.path("expirationTimestamp").asText();
      return new Value(
          status.path("token").asText(),
          status.path("clientCertificateData").asText(),
          status.path("clientKeyData").asText(),
          expiry.isEmpty() ? NEVER : Instant.parse(expiry));
    }

    boolean hasCertificate() {
      return !certificate.isEmpty();
    }

    @Override
    public String toString() {
      return "<redacted>";
    }
  }

  /** Reads the current credentials. It may block. */
  interface Source {
    Value read() throws ExitException;
  }

  private final Source source;
  private final InstantSource clock;
  private final LogThrottle logThrottle = new LogThrottle(Duration.ofMinutes(10));
  private Value value;
  private Instant nextRefresh;

  /** The time after which a 401 may cause a refresh. The first 401 always may. */
  private Instant nextForcedRefresh = Instant.MIN;

  private Consumer<Value> certificateListener = _ -> {};

  Credentials(Source source, InstantSource clock) throws ExitException {
    this.source = source;
    this.clock = clock;
    value = source.read();
    nextRefresh = refreshTimeOf(value);
  }

  /**
   * Returns the credentials of a config, if a plugin supplies their client certificate. It uses the
   * cached credentials, and runs the plugin again only if they have expired.
   */
  static Optional<Credentials> loadIfClientCertificate(Config config) {
    if (config.getOauthTokenProvider() instanceof Credentials credentials
        && credentials.getOrRefresh().hasCertificate()) {
      return Optional.of(credentials);
    }
    return Optional.empty();
  }

  synchronized void onNewCertificate(Consumer<Value> listener) {
    certificateListener = listener;
  }

  /** Returns the credentials, after a refresh if one is due. */
  synchronized Value getOrRefresh() {
    if (clock.instant().isAfter(nextRefresh)) {
      refresh();
    }
    return value;
  }

  @Override
  public String getToken() {
    return getOrRefresh().token();
  }

  @Override
  public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
    authorize(builder, getOrRefresh());
  }

  private static void authorize(BasicBuilder builder, Value credentials) {
    if (!credentials.token().isEmpty()) {
      builder.setHeader(AUTHORIZATION, "Bearer " + credentials.token());
    }
  }

  /**
   * Retries a request once after a 401, if there is a new token, or if its connection may have had
   * an old certificate.
   */
  @Override
  public CompletableFuture<Boolean> afterFailure(
      BasicBuilder builder, HttpResponse<?> response, RequestTags tags) {
    String rejected =
        Strings.nullToEmpty(response.request().header(AUTHORIZATION)).replaceFirst("^Bearer ", "");
    Value next = refreshAfterRejection(rejected);
    authorize(builder, next);
    return CompletableFuture.completedFuture(
        next.hasCertificate() || !next.token().equals(rejected));
  }

  /**
   * Refreshes the credentials after this token was rejected, and returns them. It skips the refresh
   * if a concurrent request has already replaced the token, or if the last 401 was too recent.
   */
  synchronized Value refreshAfterRejection(String rejected) {
    if (rejected.equals(value.token()) && clock.instant().isAfter(nextForcedRefresh)) {
      refresh();
      nextForcedRefresh = clock.instant().plus(MIN_INTERVAL);
    }
    return value;
  }

  private void refresh() {
    try {
      Value fresh = source.read();
      if (fresh.hasCertificate() && !fresh.certificate().equals(value.certificate())) {
        certificateListener.accept(fresh);
      }
      value = fresh;
      nextRefresh = refreshTimeOf(fresh);
    } catch (ExitException | RuntimeException e) {
      nextRefresh = clock.instant().plus(REFRESH_INTERVAL);
      if (logThrottle.tryAcquire("failure")) {
        // Only an ExitException's message is logged, because others may quote credentials.
        LOG.warn(
            "cannot refresh the credentials; keeping the current ones: {}",
            e instanceof ExitException
                ? e.getMessage()
                : "the kubeconfig or the certificate is invalid");
      }
    }
  }

  private Instant refreshTimeOf(Value fresh) {
    Instant now = clock.instant();
    return fresh.expiry() == null
        ? now.plus(REFRESH_INTERVAL)
        : Comparators.max(fresh.expiry(), now.plus(MIN_INTERVAL));
  }
}
