package io.github.csihealth.csi.driver;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * The content of all pages of one list.
 *
 * @param reports the reports of the unhealthy and the recently recovered volumes, by volume ID
 * @param isOutdated whether the reports come from a background scan that has since exceeded its
 *     maximum age
 */
record Listing(ImmutableMap<String, VolumeHealthReport> reports, BooleanSupplier isOutdated) {

  /** Starts lists. A future fails with the gRPC status for the caller. */
  interface Source {
    CompletableFuture<Listing> call(HealthRequest request);
  }

  /** Returns a listing without a maximum age. */
  static Listing of(ImmutableMap<String, VolumeHealthReport> reports) {
    return new Listing(reports, () -> false);
  }
}
