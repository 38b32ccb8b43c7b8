package io.github.csihealth.csi.driver;

import com.google.common.base.Ticker;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Calls the source for lists once for all pages of {@code ListVolumes}, whether it succeeds or
 * fails. A first page always calls it, and later pages use the latest call.
 */
final class SharedScan {
  /** A caller may continue a list at any time, and must not get old health then. */
  private static final Duration MAX_AGE = Duration.ofMinutes(1);

  private record Scan(
      CompletableFuture<ImmutableMap<String, VolumeHealthReport>> unhealthy, long startNanos) {}

  private final SourceCalls<ImmutableMap<String, VolumeHealthReport>> source;
  private final Ticker ticker;
  private volatile @Nullable Scan latest;

  SharedScan(SourceCalls<ImmutableMap<String, VolumeHealthReport>> source, Ticker ticker) {
    this.source = source;
    this.ticker = ticker;
  }

  /** Returns the reports of the unhealthy volumes, for the page that starts at this token. */
  CompletableFuture<ImmutableMap<String, VolumeHealthReport>> forPage(String startingToken) {
    long now = ticker.read();
    Scan scan = latest;
    if (startingToken.isEmpty() || scan == null || now - scan.startNanos > MAX_AGE.toNanos()) {
      scan = new Scan(source.get(new HealthRequest("", "", "", Map.of())), now);
      latest = scan;
    }
    return scan.unhealthy;
  }
}
