package io.github.csihealth.csi.driver;

import com.google.common.base.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Calls the {@link HealthService#list} source once for all pages of {@code ListVolumes}, whether it
 * succeeds or fails. A first page always calls the source, and later pages use the latest call.
 * Instances are thread-safe.
 */
final class SharedScan {
  /**
   * How long later pages may reuse a call. A caller may continue a list at any time, and must not
   * get outdated health then.
   */
  private static final Duration MAX_AGE = Duration.ofMinutes(1);

  private record Call(CompletableFuture<Listing> listing, long startNanos) {
    boolean isOutdatedAt(long nowNanos) {
      if (listing.state() == Future.State.SUCCESS && listing.join().isOutdated().getAsBoolean()) {
        return true;
      }
      return nowNanos - startNanos > MAX_AGE.toNanos();
    }
  }

  private final Listing.Source source;
  private final Ticker ticker;
  private volatile @Nullable Call latest;

  SharedScan(Listing.Source source, Ticker ticker) {
    this.source = source;
    this.ticker = ticker;
  }

  /**
   * Returns the reports for the page that starts at this token, from a new call or from the latest
   * one.
   */
  CompletableFuture<Listing> startOrReuse(String startingToken) {
    long now = ticker.read();
    Call scan = latest;
    boolean isFirstPage = startingToken.isEmpty();
    if (isFirstPage || scan == null || scan.isOutdatedAt(now)) {
      scan = new Call(source.call(HealthRequest.withoutVolume(Map.of())), now);
      latest = scan;
    }
    return scan.listing();
  }
}
