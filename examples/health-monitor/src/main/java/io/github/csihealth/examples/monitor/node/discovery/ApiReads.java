package io.github.csihealth.examples.monitor.node.discovery;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Stopwatch;
import io.github.csihealth.model.KubernetesJson;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.time.Duration;

/**
 * Reads from the API server for a limited time in each round, so that it cannot delay the checks.
 */
final class ApiReads {
  private static final Duration TIME_PER_ROUND = Duration.ofSeconds(10);
  private static final ObjectMapper JSON = KubernetesJson.newMapper();

  /**
   * A rejected read. The message omits the object's name, so that each cause is logged and
   * published only once.
   */
  static final class RejectedException extends IOException {
    private static final long serialVersionUID = 1L;
    final int status;

    RejectedException(String what, int status) {
      super("get on the " + what + " returned " + status);
      this.status = status;
    }
  }

  private final KubernetesApi api;
  private final Stopwatch round = Stopwatch.createUnstarted();

  ApiReads(KubernetesApi api) {
    this.api = api;
  }

  void startRound() {
    round.reset().start();
  }

  /** Reads a path below {@code /api/v1/}. Errors call the object {@code what}. */
  JsonNode get(String what, String path) throws IOException, InterruptedException {
    if (round.elapsed().compareTo(TIME_PER_ROUND) > 0) {
      throw new IOException(
          "the API server is slow; reading the " + what + " is retried in a later round");
    }
    ApiAnswer response;
    try {
      response = api.send("GET", "/api/v1/" + path, "", "");
    } catch (IOException | RuntimeException e) {
      throw new IOException("cannot get the " + what + ": " + ApiException.of(e).getMessage());
    }
    if (response.status() != 200) {
      throw new RejectedException(what, response.status());
    }
    return JSON.readTree(response.body());
  }
}
