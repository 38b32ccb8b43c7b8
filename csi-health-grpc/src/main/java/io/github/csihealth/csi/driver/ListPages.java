package io.github.csihealth.csi.driver;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.primitives.Ints;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.IntFunction;

/**
 * Splits the responses to ControllerListVolumeHealth into pages. All pages of a list come from the
 * one call of the source for its first page, so each volume appears once, whatever changes
 * meanwhile. Instances are thread-safe.
 */
final class ListPages {

  /**
   * A page ends once it reaches this size, 2 MiB. By default, gRPC clients accept messages of up to
   * 4 MiB.
   */
  private static final int MAX_PAGE_BYTES = 2 * 1024 * 1024;

  /** The value of {@code max_entries} with which a caller sets no limit. */
  private static final int NO_ENTRY_LIMIT = 0;

  private static final int MAX_LISTS = 4;

  /**
   * A position in a list. As a {@code starting_token}, it has the form {@code listKey/position}.
   *
   * @param position the index of the page's first volume
   */
  private record PageToken(String listKey, int position) {

    /** Parses a token, or throws {@code ABORTED}. */
    static PageToken parse(String token) {
      int slash = token.lastIndexOf('/');
      Integer position = Ints.tryParse(token.substring(slash + 1));
      if (slash < 0 || position == null) {
        throw invalidToken();
      }
      return new PageToken(token.substring(0, slash), position);
    }

    String format() {
      return listKey + "/" + position;
    }
  }

  /** The most recently used lists that have more than one page, by the key in their tokens. */
  private final Cache<String, Listing> lists =
      CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(MAX_LISTS).build();

  private final Listing.Source source;
  private final ListedFindings findings;

  ListPages(Listing.Source source, ListedFindings findings) {
    this.findings = findings;
    this.source = source;
  }

  /** Responds with a page. A request without a token calls the source, and so starts a new list. */
  CompletableFuture<ControllerListVolumeHealthResponse> respond(
      ControllerListVolumeHealthRequest request) {
    int maxEntries = request.getMaxEntries();
    HealthRequest validRequest = HealthRequest.of(request);
    if (request.getStartingToken().isEmpty()) {
      return source.call(validRequest).thenApply(volumes -> startList(volumes, maxEntries));
    }
    return CompletableFuture.completedFuture(
        continueList(PageToken.parse(request.getStartingToken()), maxEntries));
  }

  private ControllerListVolumeHealthResponse startList(Listing volumes, int maxEntries) {
    var start = new PageToken(UUID.randomUUID().toString(), /* position= */ 0);
    return buildPage(start, volumes, maxEntries);
  }

  private ControllerListVolumeHealthResponse continueList(PageToken start, int maxEntries) {
    var volumes = lists.getIfPresent(start.listKey());
    if (volumes == null || volumes.isOutdated().getAsBoolean()) {
      throw invalidToken();
    }
    if (start.position() < 0 || start.position() >= volumes.reports().size()) {
      throw invalidToken();
    }
    return buildPage(start, volumes, maxEntries);
  }

  /** Builds the page at a position, and stores the list if another page follows. */
  private ControllerListVolumeHealthResponse buildPage(
      PageToken start, Listing volumes, int maxEntries) {
    return fillPage(
        volumes.reports().entrySet().asList().subList(start.position(), volumes.reports().size()),
        findings::toListEntry,
        maxEntries,
        nextIndex -> {
          lists.put(start.listKey(), volumes);
          return new PageToken(start.listKey(), start.position() + nextIndex).format();
        });
  }

  static StatusRuntimeException invalidToken() {
    return Status.ABORTED
        .withDescription("starting_token is not valid or has expired: start the list again")
        .asRuntimeException();
  }

  /** Returns how many entries a page may have for this value of {@code max_entries}. */
  static int entryLimit(int maxEntries) {
    return maxEntries == NO_ENTRY_LIMIT ? Integer.MAX_VALUE : maxEntries;
  }

  /**
   * Returns a page with as many of these volumes as fit.
   *
   * @param nextToken makes the next token from the index of the first volume that does not fit. It
   *     is not called for the last page
   */
  static ControllerListVolumeHealthResponse fillPage(
      List<Map.Entry<String, VolumeHealthReport>> volumes,
      BiFunction<String, VolumeHealthReport, VolumeHealth> toEntry,
      int maxEntries,
      IntFunction<String> nextToken) {
    var page = ControllerListVolumeHealthResponse.newBuilder();
    int limit = entryLimit(maxEntries);
    int bytes = 0;
    for (var volume : volumes) {
      if (page.getEntriesCount() == limit || bytes >= MAX_PAGE_BYTES) {
        return page.setNextToken(nextToken.apply(page.getEntriesCount())).build();
      }
      VolumeHealth health = toEntry.apply(volume.getKey(), volume.getValue());
      page.addEntries(health);
      bytes += health.getSerializedSize();
    }
    return page.build();
  }
}
