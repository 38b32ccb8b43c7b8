package io.github.csihealth.examples.monitor.node.discovery;

import static java.net.HttpURLConnection.HTTP_OK;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Stopwatch;
import com.google.common.base.Ticker;
import io.github.csihealth.examples.monitor.kubernetes.ApiResponses;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * Reads from the API server for a limited time in each round, so that it cannot delay the checks.
 * If that time runs out, the reads that have failed are skipped until the others have had their
 * turn.
 */
final class ApiReads {
  private static final Duration TIME_PER_ROUND = Duration.ofSeconds(10);

  /**
   * A rejected read. The message omits the object's name, so that each cause is logged and
   * published only once.
   */
  static final class RejectedException extends IOException {
    private static final long serialVersionUID = 1L;
    private final transient ApiAnswer response;

    RejectedException(String what, ApiAnswer response) {
      super("get on the " + what + " returned " + response.status());
      this.response = response;
    }

    ApiAnswer response() {
      return response;
    }
  }

  private interface BodyReader {
    JsonNode read(ApiAnswer response) throws IOException;
  }

  private final KubernetesApi api;
  private final Stopwatch sinceRoundStart;

  /** The paths that are not read in this round, because they have failed in an earlier one. */
  private final Set<String> skipped = new HashSet<>();

  private final Set<String> failedInRound = new HashSet<>();
  private boolean hasRunOutOfTime;

  ApiReads(KubernetesApi api) {
    this(api, Ticker.systemTicker());
  }

  ApiReads(KubernetesApi api, Ticker clock) {
    this.api = api;
    sinceRoundStart = Stopwatch.createUnstarted(clock);
  }

  void startRound() {
    // Failing reads may have used up the last round's time, so give the other reads their turn.
    if (hasRunOutOfTime && !failedInRound.isEmpty()) {
      skipped.addAll(failedInRound);
    } else {
      skipped.clear();
    }
    failedInRound.clear();
    hasRunOutOfTime = false;
    sinceRoundStart.reset().start();
  }

  /** Reads the object at a path below {@code /api/v1/}. Errors call the object {@code what}. */
  JsonNode get(String what, String path) throws IOException, InterruptedException {
    return readIfDue(what, path, ApiResponses::objectIn);
  }

  /** Reads one page of the list at a path below {@code /api/v1/}. */
  JsonNode list(String what, String path) throws IOException, InterruptedException {
    return readIfDue(what, path, ApiResponses::listIn);
  }

  private JsonNode readIfDue(String what, String path, BodyReader body)
      throws IOException, InterruptedException {
    if (skipped.contains(path)) {
      throw postponed(what);
    }
    if (sinceRoundStart.elapsed().compareTo(TIME_PER_ROUND) > 0) {
      hasRunOutOfTime = true;
      throw postponed(what);
    }
    try {
      return read(what, path, body);
    } catch (IOException e) {
      failedInRound.add(path);
      throw e;
    }
  }

  private static IOException postponed(String what) {
    return new IOException(
        "the API server is slow; reading the " + what + " is retried in a later round");
  }

  private JsonNode read(String what, String path, BodyReader body)
      throws IOException, InterruptedException {
    ApiAnswer response;
    try {
      response = api.send("GET", "/api/v1/" + path, /* contentType= */ "", /* body= */ "");
    } catch (IOException | RuntimeException e) {
      throw new IOException("cannot get the " + what + ": " + ApiException.of(e).getMessage());
    }
    if (response.status() != HTTP_OK) {
      throw new RejectedException(what, response);
    }
    return body.read(response);
  }
}
