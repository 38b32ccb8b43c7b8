package io.github.csihealth.examples.monitor.controller;

import io.github.csihealth.examples.monitor.kubernetes.ApiClient;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimWrite;
import io.github.csihealth.reconcile.Plan;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;

/**
 * Sends the patches of plans, as fast as the rate allows.
 *
 * @param mayWrite asked before each patch: another replica may lead by then
 */
record Patches(ApiClient api, WriteRate rate, BooleanSupplier mayWrite) {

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
    try {
      return api.send("PATCH", write.path(), write.contentType(), write.body()).get();
    } catch (ExecutionException e) {
      throw (IOException) e.getCause();
    }
  }
}
