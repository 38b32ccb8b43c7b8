package io.github.csihealth.testkit.internal.paging;

import static io.github.csihealth.testkit.internal.paging.PagingGaps.AROUND_A_BROKEN_LIST;
import static io.github.csihealth.testkit.internal.paging.PagingGaps.IN_BROKEN_LISTS;
import static io.github.csihealth.testkit.internal.paging.PagingGaps.IN_COMPLETE_LISTS;
import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.UNAVAILABLE;
import static io.grpc.Status.Code.UNIMPLEMENTED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.github.csihealth.testkit.internal.paging.PagingGap.Listing;
import io.github.csihealth.testkit.internal.paging.PagingGap.Pages;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The first three tables of {@link PagingGaps} expose each wrong controller that any gap of their
 * kind exposes, and have no gap to spare.
 *
 * <p>A wrong controller clears a skipped volume when two facts hold, such as "Get returns
 * UNAVAILABLE" and "the previous list skips a volume". There is one for each pair of facts. A gap
 * exposes it if both hold when a list skips a volume.
 *
 * <p>A list that is not complete is broken. An absence is a skip of a volume by a complete list.
 * Two in a row prove a recovery, so no gap has them.
 */
@Tag("slow")
class PagingGapsTest {

  private static final int VOLUMES = 3;
  private static final int LISTS = 3;

  // How often a list names a volume.
  private static final int SKIPPED = 0;
  private static final int LISTED = 1;
  private static final int REPEATED = 2;

  /**
   * A table must list its gaps in this order. UNIMPLEMENTED is last, because a controller need not
   * call Get again after it.
   */
  private static final List<Status.Code> STATUSES_OF_GET = List.of(OK, UNAVAILABLE, UNIMPLEMENTED);

  private record WrongController(Set<String> clearsIf) {}

  /** What a controller knows when a list skips a volume. */
  private record Facts(
      VolumeHistory history,
      Status.Code statusOfGet,
      Pages pages,
      int skippedVolumes,
      boolean repeatsAVolume,
      boolean previousListSkips) {

    static Facts of(PagingGap gap, int listIndex, int volume) {
      Listing list = gap.lists().get(listIndex);
      Listing previous = listIndex > 0 ? gap.lists().get(listIndex - 1) : Listing.NORMAL;
      // Two absences in a row never occur, so a second one needs the first list and the last.
      boolean isSecondAbsence =
          listIndex == LISTS - 1
              && list.isComplete()
              && isSkippedByCompleteList(volume, gap.lists().get(0));
      var history =
          new VolumeHistory(
              isSecondAbsence,
              previous.counts().get(volume),
              previous.isComplete(),
              list.isComplete());
      return new Facts(
          history,
          gap.statusOfGet(),
          gap.pages(),
          Collections.frequency(list.counts(), SKIPPED),
          list.counts().contains(REPEATED),
          previous.counts().contains(SKIPPED));
    }

    List<WrongController> exposedControllers() {
      Set<String> facts =
          Set.of(
              history.toString(),
              "Get returns " + statusOfGet,
              "the pages are " + pages,
              "the list skips " + skippedVolumes + ", and is complete: " + history.isListComplete(),
              "the list repeats a volume: " + repeatsAVolume,
              "the previous list skips a volume: " + previousListSkips);
      return Sets.combinations(facts, 2).stream().map(WrongController::new).toList();
    }
  }

  /** What the lists have said about the skipped volume. Together, this counts as one fact. */
  private record VolumeHistory(
      boolean isSecondAbsence,
      int countInPreviousList,
      boolean wasPreviousListComplete,
      boolean isListComplete) {}

  @Test
  void completeListsAreCovered() {
    assertIsMinimalCover(
        IN_COMPLETE_LISTS,
        lists -> lists.stream().allMatch(Listing::isComplete),
        /* earlierGaps= */ List.of());
  }

  @Test
  void brokenListsAreCoveredUnlessTwoAbsencesSurroundOne() {
    assertIsMinimalCover(
        IN_BROKEN_LISTS,
        lists -> !twoAbsencesSurroundABrokenList(lists),
        /* earlierGaps= */ IN_COMPLETE_LISTS);
  }

  private static boolean twoAbsencesSurroundABrokenList(List<Listing> lists) {
    return !lists.get(1).isComplete() && shareAnAbsence(lists.get(0), lists.get(2));
  }

  @Test
  void allOtherListsAreCovered() {
    assertIsMinimalCover(
        AROUND_A_BROKEN_LIST,
        lists -> true,
        /* earlierGaps= */ concat(IN_COMPLETE_LISTS, IN_BROKEN_LISTS));
  }

  /** A table needs to expose only the controllers that the gaps of the earlier tables do not. */
  private static void assertIsMinimalCover(
      List<PagingGap> table, Predicate<List<Listing>> isOfItsKind, List<PagingGap> earlierGaps) {
    List<List<Listing>> allowedLists =
        listsThatProveNoRecovery().stream().filter(isOfItsKind).toList();
    assertThat(table).allMatch(gap -> allowedLists.contains(gap.lists()), "has allowed lists");
    assertThat(table)
        .extracting(PagingGap::statusOfGet)
        .isSubsetOf(STATUSES_OF_GET)
        .isSortedAccordingTo(Comparator.comparingInt(STATUSES_OF_GET::indexOf));

    List<PagingGap> played = concat(earlierGaps, table);
    Map<WrongController, PagingGap> unexposed = exposedBy(allGapsOf(allowedLists));
    unexposed.keySet().removeAll(exposedBy(played).keySet());
    assertThat(unexposed).as("wrong controllers that pass, each with a gap to add").isEmpty();

    for (PagingGap gap : table) {
      var others = new ArrayList<>(played);
      others.remove(gap);
      assertThat(exposedBy(others)).as("without %s", gap).hasSizeLessThan(exposedBy(played).size());
    }
  }

  /** Returns the controllers that the gaps expose, each with one gap that does. */
  private static Map<WrongController, PagingGap> exposedBy(List<PagingGap> gaps) {
    var gapByFacts = new HashMap<Facts, PagingGap>();
    for (PagingGap gap : gaps) {
      for (int listIndex = 0; listIndex < LISTS; listIndex++) {
        for (int volume = 0; volume < VOLUMES; volume++) {
          if (gap.lists().get(listIndex).counts().get(volume) == SKIPPED) {
            gapByFacts.putIfAbsent(Facts.of(gap, listIndex, volume), gap);
          }
        }
      }
    }
    var exposed = new HashMap<WrongController, PagingGap>();
    gapByFacts.forEach(
        (facts, gap) -> facts.exposedControllers().forEach(wrong -> exposed.put(wrong, gap)));
    return exposed;
  }

  private static List<PagingGap> allGapsOf(List<List<Listing>> sequences) {
    var gaps = new ArrayList<PagingGap>();
    for (List<Listing> lists : sequences) {
      for (Status.Code statusOfGet : STATUSES_OF_GET) {
        for (Pages pages : Pages.values()) {
          gaps.add(new PagingGap(statusOfGet, pages, lists));
        }
      }
    }
    return gaps;
  }

  private static List<PagingGap> concat(List<PagingGap> first, List<PagingGap> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  private static boolean shareAnAbsence(Listing one, Listing other) {
    return IntStream.range(0, VOLUMES)
        .anyMatch(volume ->
            isSkippedByCompleteList(volume, one) && isSkippedByCompleteList(volume, other));
  }

  private static boolean isSkippedByCompleteList(int volume, Listing list) {
    return list.isComplete() && list.counts().get(volume) == SKIPPED;
  }

  /** All sequences of three lists in which no two complete ones in a row skip the same volume. */
  private static List<List<Listing>> listsThatProveNoRecovery() {
    var listings = new ArrayList<Listing>();
    for (List<Integer> counts :
        Lists.cartesianProduct(Collections.nCopies(VOLUMES, List.of(LISTED, SKIPPED, REPEATED)))) {
      listings.add(new Listing(List.copyOf(counts), /* isComplete= */ true));
      listings.add(new Listing(List.copyOf(counts), /* isComplete= */ false));
    }
    return Lists.cartesianProduct(Collections.nCopies(LISTS, listings)).stream()
        .filter(lists -> !shareAnAbsence(lists.get(0), lists.get(1)))
        .filter(lists -> !shareAnAbsence(lists.get(1), lists.get(2)))
        .toList();
  }
}
