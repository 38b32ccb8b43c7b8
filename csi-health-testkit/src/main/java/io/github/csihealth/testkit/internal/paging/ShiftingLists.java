package io.github.csihealth.testkit.internal.paging;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Lists;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.testkit.internal.paging.PagingGap.Listing;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Serves a {@link PagingGap} as a <em>round</em> of lists: a normal list if the {@link GapSpacing}
 * needs one, then the lists of the gap, and then a closing normal list. The round advances only
 * when a list has been read to its end, so that a controller that abandons a list does not skip a
 * normal list.
 *
 * <p>It is thread-safe: the test thread begins and ends gaps, and the controller's calls read them.
 */
public final class ShiftingLists {
  /**
   * The unread pages of a list.
   *
   * @param generation the value of {@link ShiftingLists#generation} when the list began
   * @param finalStatus OK, or the error that follows the last page
   */
  private record UnreadPages(
      int generation, List<List<VolumeHealth>> pages, Status.Code finalStatus) {}

  /** The lists of one round, and how far the controller has read them. */
  private static final class Round {
    private final PagingGap gap;

    /** The volumes that the gap affects, in the order of {@link Listing#counts}. */
    private final List<String> handles;

    private final List<Listing> lists;
    private int listIndex;
    private boolean hasBegun;

    Round(PagingGap gap, List<String> handles, List<Listing> lists) {
      this.gap = gap;
      this.handles = handles;
      this.lists = lists;
    }

    /** Records that the controller has begun a list. */
    void markAsBegun() {
      hasBegun = true;
    }

    /** Moves to the next list. After the closing list, that is the first list again. */
    void advance() {
      listIndex = (listIndex + 1) % lists.size();
    }

    boolean isAtFirstList() {
      return listIndex == 0;
    }

    Status.Code statusOfGet() {
      return hasBegun ? gap.statusOfGet() : Status.Code.OK;
    }

    /** Returns OK, or the error that follows the last page of the current list. */
    Status.Code finalStatus() {
      return lists.get(listIndex).isComplete() ? Status.Code.OK : gap.listError();
    }

    /** Returns the handles of the volumes that the current list omits. */
    List<String> skippedHandles() {
      return handles.stream().filter(handle -> timesListed(handle) == 0).toList();
    }

    /**
     * Returns the pages of the current list. The second entries of repeated volumes get pages of
     * their own.
     */
    List<List<VolumeHealth>> pages(int maxEntries, List<VolumeHealth> entries) {
      int size = pageSize(maxEntries, entries.size());
      var pages = new ArrayList<>(Lists.partition(listedAtLeast(1, entries), size));
      pages.addAll(Lists.partition(listedAtLeast(2, entries), size));
      return pages;
    }

    private int pageSize(int maxEntries, int entryCount) {
      if (gap.pages() == PagingGap.Pages.ONE_ENTRY) {
        return 1;
      }
      // Without a limit, all entries fit on one page. The size must be positive even if there are
      // none.
      return maxEntries > 0 ? maxEntries : entryCount + 1;
    }

    private List<VolumeHealth> listedAtLeast(int times, List<VolumeHealth> entries) {
      return entries.stream().filter(entry -> timesListed(entry.getVolumeId()) >= times).toList();
    }

    /**
     * Returns how often the current list has a volume; once if the gap does not affect the volume.
     */
    private int timesListed(String handle) {
      if (!handles.contains(handle)) {
        return 1;
      }
      return lists.get(listIndex).counts().get(handles.indexOf(handle));
    }
  }

  private final GapSpacing spacing;

  /** Tokens stay valid after their round has ended, because a list may still be in progress. */
  private final Map<String, UnreadPages> unreadByToken = new HashMap<>();

  /** The round that is being served; null if there is none. */
  private @Nullable Round round;

  private boolean isRepeating;

  /**
   * Increases whenever a list or the round ends. A list of an older generation can still be read,
   * but its end no longer advances the round.
   */
  private int generation;

  public ShiftingLists(GapSpacing spacing) {
    this.spacing = spacing;
  }

  /** Serves the gap once, for the volumes with these handles. */
  public synchronized void serve(PagingGap gap, List<String> handles) {
    end();
    var lists = ImmutableList.<Listing>builder();
    if (spacing.needsNormalList()) {
      lists.add(Listing.NORMAL);
    }
    lists.addAll(gap.lists()).add(Listing.NORMAL);
    round = new Round(gap, handles, lists.build());
  }

  /** Serves the gap again and again, until {@link #end}. */
  public synchronized void serveRepeatedly(PagingGap gap, List<String> handles) {
    serve(gap, handles);
    isRepeating = true;
  }

  public synchronized void end() {
    round = null;
    isRepeating = false;
    generation++;
  }

  public synchronized boolean isActive() {
    return round != null;
  }

  /**
   * Returns the status that ControllerGetVolumeHealth should have now. It is OK until the first
   * list of a round begins, so Get keeps working for a controller that never lists. From then until
   * the round ends, it is the gap's status. That includes the normal lists, because a controller
   * calls Get for an omitted volume only after the list has ended, when the round has advanced.
   */
  public synchronized Status.Code statusOfGet() {
    return round == null ? Status.Code.OK : round.statusOfGet();
  }

  /**
   * Uses up the current list for a call of the vendor API, which has no pages.
   *
   * @return the handles of the volumes that the call must omit
   */
  public synchronized List<String> advanceVendorList() {
    if (round == null) {
      return List.of();
    }
    List<String> skipped = round.skippedHandles();
    advance();
    return skipped;
  }

  /**
   * Serves a page, and advances to the next list after the last page.
   *
   * @param entries the entries that a normal list would have
   * @return empty if the request belongs to a list outside any round
   * @throws io.grpc.StatusRuntimeException if the list fails at this page
   */
  public synchronized Optional<ControllerListVolumeHealthResponse> servePage(
      String token, int maxEntries, List<VolumeHealth> entries) {
    if (token.isEmpty() && round != null) {
      return Optional.of(serveNextPage(beginList(round, maxEntries, entries)));
    }
    return Optional.ofNullable(unreadByToken.get(token)).map(this::serveNextPage);
  }

  private ControllerListVolumeHealthResponse serveNextPage(UnreadPages unread) {
    var page = ControllerListVolumeHealthResponse.newBuilder();
    boolean endsWithError = unread.finalStatus() != Status.Code.OK;
    if (!unread.pages().isEmpty()) {
      page.addAllEntries(unread.pages().get(0));
      List<List<VolumeHealth>> later = unread.pages().subList(1, unread.pages().size());
      // An error needs a request of its own, after the last page.
      if (!later.isEmpty() || endsWithError) {
        String nextToken = "shifted-" + unreadByToken.size();
        unreadByToken.put(
            nextToken, new UnreadPages(unread.generation(), later, unread.finalStatus()));
        return page.setNextToken(nextToken).build();
      }
    }
    if (unread.generation() == generation) {
      advance();
    }
    if (endsWithError) {
      throw unread
          .finalStatus()
          .toStatus()
          .withDescription("injected by the contract")
          .asRuntimeException();
    }
    return page.build();
  }

  private UnreadPages beginList(Round current, int maxEntries, List<VolumeHealth> entries) {
    current.markAsBegun();
    // Only the end of the closing list withdraws this record. So if the test ends the round
    // earlier,
    // the next gap waits for a normal list.
    spacing.recordGapInProgress();
    return new UnreadPages(generation, current.pages(maxEntries, entries), current.finalStatus());
  }

  /** Moves to the next list. After the closing list, the round ends or starts over. */
  private void advance() {
    Round current = requireNonNull(round);
    generation++;
    current.advance();
    if (current.isAtFirstList() && !isRepeating) {
      spacing.recordNormalList();
      end();
    }
  }
}
