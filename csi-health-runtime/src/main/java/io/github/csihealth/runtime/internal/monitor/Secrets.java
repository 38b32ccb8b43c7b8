package io.github.csihealth.runtime.internal.monitor;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ticker;
import com.google.common.base.Utf8;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.ImmutableList;
import com.google.common.escape.Escaper;
import com.google.common.io.BaseEncoding;
import com.google.common.net.UrlEscapers;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.internal.client.ApiCaller;
import io.github.csihealth.runtime.internal.client.Responses;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Reads and caches the Secrets for a driver's health calls. It gets each by name, so the monitor
 * needs no permission to list or watch them. No message contains their values.
 */
final class Secrets {

  /** Many volumes share a Secret, and a poll may take long. */
  private static final Duration CACHE_TIME = Duration.ofMinutes(1);

  /** How long the last content of a Secret is used while the API server cannot return it. */
  private static final Duration MAX_AGE_IN_OUTAGE = Duration.ofHours(1);

  private final ApiCaller api;
  private final Ticker clock;
  private final BiConsumer<String, String> problems;

  /** What each Secret contained at its last successful read. */
  private final Cache<SecretName, Map<String, String>> lastContent;

  /** Until this time of the clock, a Secret whose last content is known is not read again. */
  private volatile long pausedUntil;

  /** Empty for an unusable Secret, so that it is not read again for each volume. */
  private final Cache<SecretName, Optional<Map<String, String>>> cache;

  /**
   * Creates an empty cache.
   *
   * @param problems receives a topic, and a message with the cause and the remedy for each unusable
   *     Secret
   */
  @SuppressWarnings("deprecation") // Guava's Android flavor lacks the overload for a Duration.
  Secrets(ApiCaller api, Ticker clock, BiConsumer<String, String> problems) {
    this.api = api;
    this.clock = clock;
    this.problems = problems;
    pausedUntil = clock.read();
    lastContent =
        CacheBuilder.newBuilder()
            .expireAfterWrite(MAX_AGE_IN_OUTAGE.toNanos(), NANOSECONDS)
            .ticker(clock)
            .build();
    cache =
        CacheBuilder.newBuilder()
            .expireAfterWrite(CACHE_TIME.toNanos(), NANOSECONDS)
            .ticker(clock)
            .build();
  }

  /**
   * The content of a Secret, as it was at most a minute ago. While the API server fails, the
   * content may be up to an hour old, so that the driver is still polled.
   *
   * @param user what needs it, for the message
   * @throws IllegalStateException if it cannot be used
   */
  Map<String, String> get(SecretName name, String user) {
    Optional<Map<String, String>> content = cache.getIfPresent(name);
    if (content == null) {
      content = read(name, user);
      cache.put(name, content);
    }
    return content.orElseThrow(
        () -> new IllegalStateException("a Secret cannot be used: see the previous log lines"));
  }

  private Optional<Map<String, String>> read(SecretName name, String user) {
    Optional<Map<String, String>> last = Optional.ofNullable(lastContent.getIfPresent(name));
    if (last.isPresent() && clock.read() - pausedUntil < 0) {
      return last;
    }
    String problem;
    try {
      String path = "/api/v1/namespaces/%s/secrets/%s";
      Escaper escaper = UrlEscapers.urlPathSegmentEscaper();
      ApiAnswer response =
          api.send(
              "GET",
              path.formatted(escaper.escape(name.namespace()), escaper.escape(name.name())),
              "",
              404);
      if (response.status() != 404) {
        Map<String, String> content = decode(Responses.objectIn(response, "Secret", "data"));
        lastContent.put(name, content);
        return Optional.of(content);
      }
      if (last.isPresent() && !Responses.isNotFound(response, name.name())) {
        return outdated(name, last.get(), ApiException.of(response));
      }
      problem = "it does not exist: create it";
    } catch (ApiException e) {
      return readFailed(name, user, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      problem = "its values are not all text, which CSI requires";
    }
    return unusable(name, user, problem, problem);
  }

  /** Returns the last content of a Secret if the API server is only failing or unreachable. */
  private Optional<Map<String, String>> readFailed(
      SecretName name, String user, ApiException error) {
    if (Responses.hasNoStatus(error)) {
      // Otherwise the poll would wait for one timeout after another, once for each Secret.
      pausedUntil = clock.read() + CACHE_TIME.toNanos();
    }
    Map<String, String> last = lastContent.getIfPresent(name);
    if (last != null && (error.isRetryable() || Responses.isWebPage(error))) {
      return outdated(name, last, error);
    }
    String remedy = Responses.isForbidden(error) ? ": allow get on this Secret" : "";
    return unusable(name, user, String.valueOf(error.status()), error.getMessage() + remedy);
  }

  private Optional<Map<String, String>> outdated(
      SecretName name, Map<String, String> last, ApiException error) {
    problems.accept(
        "outdated Secrets",
        "Secret %s cannot be read; using its last content for up to an hour: %s"
            .formatted(name, error.getMessage()));
    return Optional.of(last);
  }

  private Optional<Map<String, String>> unusable(
      SecretName name, String user, String kind, String problem) {
    lastContent.invalidate(name);
    problems.accept(
        "Secrets " + kind, "Secret %s for %s cannot be used: %s".formatted(name, user, problem));
    return Optional.empty();
  }

  /** Throws IllegalArgumentException, without any value, if one is not text. */
  private static Map<String, String> decode(JsonNode secret) {
    var values = new HashMap<String, String>();
    JsonNode data = secret.path("data");
    for (String key : ImmutableList.copyOf(data.fieldNames())) {
      byte[] bytes = BaseEncoding.base64().decode(data.path(key).asText());
      checkArgument(Utf8.isWellFormed(bytes));
      values.put(key, new String(bytes, UTF_8));
    }
    return Map.copyOf(values);
  }
}
