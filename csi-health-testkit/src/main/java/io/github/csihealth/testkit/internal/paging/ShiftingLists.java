package io.github.csihealth.testkit.internal.paging;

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
 * Serves the lists of a {@link PagingGap}, followed by one normal list. It advances only when a
 * list has been read to its end, so that a controller that abandons a list does not skip the normal
 * one.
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

  private final GapSpacing spacing;

  /** Tokens stay valid after their gap has ended, because a list may still be in progress. */
  private final Map<String, UnreadPages> unreadByToken = new HashMap<>();

  /** The gap that is being served; null if there is none. */
  private @Nullable PagingGap gap;

  /** The volumes that the gap affects, in the order of {@link Listing#counts}. */
  private List<String> handles = List.of();

  /** The lists of the gap, with the normal lists around them. */
  private List<Listing> lists = List.of();

  private int listIndex;
  private boolean isRepeating;

  /**
   * Increases whenever a list or the gap ends. A list of an older generation can still be read, but
   * its end no longer advances {@link #listIndex}.
   */
  private int generation;

  private Status.Code statusOfGet = Status.Code.OK;

  public ShiftingLists(GapSpacing spacing) {
    this.spacing = spacing;
  }

  /** Serves the gap once, for the volumes with these handles. */
  public synchronized void serve(PagingGap next, List<String> volumeHandles) {
    end();
    gap = next;
    handles = volumeHandles;
    var all = ImmutableList.<Listing>builder();
    if (spacing.needsNormalList()) {
      all.add(Listing.NORMAL);
    }
    lists = all.addAll(next.lists()).add(Listing.NORMAL).build();
  }

  /** Serves the gap again and again, until {@link #end}. */
  public synchronized void serveRepeatedly(PagingGap next, List<String> volumeHandles) {
    serve(next, volumeHandles);
    isRepeating = true;
  }

  public synchronized void end() {
    gap = null;
    isRepeating = false;
    listIndex = 0;
    generation++;
    statusOfGet = Status.Code.OK;
  }

  public synchronized boolean isActive() {
    return gap != null;
  }

  /**
   * Returns the status that ControllerGetVolumeHealth should have now. It is OK until the first
   * list begins, so Get keeps working for a controller that never lists.
   */
  public synchronized Status.Code statusOfGet() {
    return statusOfGet;
  }

  /**
   * Uses up the current list for a call of the vendor API, which has no pages.
   *
   * @return the handles of the volumes that the call must omit
   */
  public synchronized List<String> advanceVendorList() {
    if (gap == null) {
      return List.of();
    }
    List<String> skipped = handles.stream().filter(handle -> timesListed(handle) == 0).toList();
    advance();
    return skipped;
  }

  /**
   * Serves a page, and advances to the next list after the last page.
   *
   * @param entries the entries that a normal list would have
   * @return empty if the request belongs to a list outside any gap
   * @throws io.grpc.StatusRuntimeException if the list fails at this page
   */
  public synchronized Optional<ControllerListVolumeHealthResponse> servePage(
      String token, int maxEntries, List<VolumeHealth> entries) {
    if (token.isEmpty() && gap != null) {
      return Optional.of(serveNextPage(beginList(gap, maxEntries, entries)));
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

  /** Begins the current list. The second entries of repeated volumes get pages of their own. */
  private UnreadPages beginList(PagingGap activeGap, int maxEntries, List<VolumeHealth> entries) {
    // The normal lists around the gap count as part of it. So these two lines apply until the last
    // normal list has been read to its end.
    statusOfGet = activeGap.statusOfGet();
    spacing.recordGapList();
    int size = pageSize(activeGap, maxEntries, entries.size());
    var pages = new ArrayList<>(Lists.partition(listedAtLeast(1, entries), size));
    pages.addAll(Lists.partition(listedAtLeast(2, entries), size));
    Status.Code finalStatus =
        lists.get(listIndex).isComplete() ? Status.Code.OK : activeGap.listError();
    return new UnreadPages(generation, pages, finalStatus);
  }

  private static int pageSize(PagingGap activeGap, int maxEntries, int entryCount) {
    if (activeGap.pages() == PagingGap.Pages.ONE_ENTRY) {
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

  /** Moves to the next list. After the final list, which is normal, the gap ends or starts over. */
  private void advance() {
    generation++;
    listIndex = (listIndex + 1) % lists.size();
    if (listIndex == 0 && !isRepeating) {
      spacing.recordNormalList();
      end();
    }
  }
}
