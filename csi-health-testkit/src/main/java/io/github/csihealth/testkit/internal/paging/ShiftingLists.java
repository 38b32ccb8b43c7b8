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
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Serves the lists of a {@link PagingGap}, and a normal one after them. It moves on only when a
 * list was read to its end, so an abandoned list cannot make two gaps consecutive. Thread-safe.
 */
public final class ShiftingLists {
  /**
   * The unread pages of a list.
   *
   * @param number the value of {@link #listNumber} when the list began
   */
  private record Rest(int number, List<List<VolumeHealth>> pages, Status.Code end) {}

  /** Tokens outlive their gap, because a list may be in progress when it ends. */
  private final Map<String, Rest> byToken = new HashMap<>();

  private @Nullable PagingGap gap;
  private List<String> handles = List.of();
  private List<Listing> lists = List.of();
  private boolean repeats;
  private int position;
  private int listNumber;
  private Status.Code get = Status.Code.OK;
  private boolean owesNormalList;

  /** Serves the gap once, for the volumes with these handles. */
  public synchronized void serve(PagingGap next, List<String> volumeHandles) {
    end();
    gap = next;
    handles = volumeHandles;
    var all = ImmutableList.<Listing>builder();
    if (owesNormalList) {
      all.add(Listing.NORMAL);
    }
    lists = all.addAll(next.lists()).add(Listing.NORMAL).build();
  }

  /**
   * Whether the controller must get a complete, normal list before the next gap begins. A
   * controller that lists rarely may not have read one since the last gap. It would then miss a
   * volume in two lists in a row, and rightly take that for a recovery.
   */
  public synchronized boolean owesNormalList() {
    return owesNormalList;
  }

  /** Records a list that was served outside this class. */
  public synchronized void setOwesNormalList(boolean owes) {
    owesNormalList = owes;
  }

  /** Serves the gap again and again, until {@link #end}. */
  public synchronized void serveRepeatedly(PagingGap next, List<String> volumeHandles) {
    serve(next, volumeHandles);
    repeats = true;
  }

  public synchronized void end() {
    gap = null;
    repeats = false;
    position = 0;
    listNumber++;
    get = Status.Code.OK;
  }

  public synchronized boolean isActive() {
    return gap != null;
  }

  /** How Get responds now. It keeps working for a controller that never lists. */
  public synchronized Status.Code getCode() {
    return get;
  }

  /** Ends a listing of a vendor API, which has no pages, and returns the handles that it skips. */
  public synchronized List<String> nextSkipped() {
    if (gap == null) {
      return List.of();
    }
    List<String> skipped = handles.stream().filter(handle -> count(handle) == 0).toList();
    moveOn();
    return skipped;
  }

  /**
   * Returns a page, or null if the request is for a list outside any gap.
   *
   * @param entries what a normal list would have
   */
  public synchronized @Nullable ControllerListVolumeHealthResponse page(
      String token, int maxEntries, List<VolumeHealth> entries) {
    Rest rest = token.isEmpty() && gap != null ? begin(maxEntries, entries) : byToken.get(token);
    if (rest == null) {
      return null;
    }
    var page = ControllerListVolumeHealthResponse.newBuilder();
    if (!rest.pages.isEmpty()) {
      page.addAllEntries(rest.pages.get(0));
      List<List<VolumeHealth>> later = rest.pages.subList(1, rest.pages.size());
      if (!later.isEmpty() || rest.end != Status.Code.OK) {
        String nextToken = "shifted-" + byToken.size();
        byToken.put(nextToken, new Rest(rest.number, later, rest.end));
        return page.setNextToken(nextToken).build();
      }
    }
    if (rest.number == listNumber) {
      moveOn();
    }
    if (rest.end != Status.Code.OK) {
      throw rest.end.toStatus().withDescription("injected by the contract").asRuntimeException();
    }
    return page.build();
  }

  private Rest begin(int maxEntries, List<VolumeHealth> entries) {
    PagingGap current = Objects.requireNonNull(gap);
    get = current.get();
    owesNormalList = true;
    int size = maxEntries > 0 ? maxEntries : entries.size() + 1;
    if (current.pages() == PagingGap.Pages.ONE_ENTRY) {
      size = 1;
    }
    var pages = new ArrayList<>(Lists.partition(namedAtLeast(1, entries), size));
    pages.addAll(Lists.partition(namedAtLeast(2, entries), size));
    return new Rest(
        listNumber, pages, lists.get(position).isComplete() ? Status.Code.OK : current.listError());
  }

  private List<VolumeHealth> namedAtLeast(int times, List<VolumeHealth> entries) {
    return entries.stream().filter(entry -> count(entry.getVolumeId()) >= times).toList();
  }

  private int count(String handle) {
    int volume = handles.indexOf(handle);
    return volume < 0 ? 1 : lists.get(position).counts().get(volume);
  }

  private void moveOn() {
    listNumber++;
    position = (position + 1) % lists.size();
    if (position == 0 && !repeats) {
      owesNormalList = false;
      end();
    }
  }
}
