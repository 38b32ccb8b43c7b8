package io.github.csihealth.examples.monitor.controller;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimWrite;
import io.github.csihealth.reconcile.Plan;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * Sends the patches of plans, as fast as the rate allows.
 *
 * @param mayWrite asked before each patch: another replica may lead by then
 */
record Patches(KubernetesClient client, WriteRate rate, BooleanSupplier mayWrite) {

  /** Sends the patch of this plan. Returns what to do next about the claim. */
  Plan send(Plan plan, ClaimWrite write) {
    try {
      rate.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return write.failed(e);
    }
    return mayWrite.getAsBoolean()
        ? plan.send(this::patch)
        : write.failed(new IOException("another replica may lead now"));
  }

  private ApiAnswer patch(ClaimWrite write) throws IOException, InterruptedException {
    var http = client.getHttpClient();
    var request =
        http.newHttpRequestBuilder()
            .uri(client.getMasterUrl() + write.path().substring(1))
            .patch(write.contentType(), write.body())
            .build();
    int limit = client.getConfiguration().getRequestTimeout();
    try {
      var answer = http.sendAsync(request, String.class).get(limit, MILLISECONDS);
      return new ApiAnswer(answer.code(), answer.headers(), answer.body());
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(Errors.describe(e));
    }
  }
}
