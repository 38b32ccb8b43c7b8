package io.github.csihealth.testkit.internal.paging;

import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.UNAVAILABLE;
import static io.grpc.Status.Code.UNIMPLEMENTED;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Joiner;
import com.google.common.collect.Lists;
import io.github.csihealth.testkit.internal.paging.PagingGap.Listing;
import io.github.csihealth.testkit.internal.paging.PagingGap.Pages;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Derives the tables of {@link PagingGaps}. A wrong controller clears a skipped volume when certain
 * facts hold, such as "Get fails" and "the last list skipped another volume". There is one for each
 * pair of facts. The tables expose all that any gap exposes, and have no gap to spare.
 */
@Tag("slow")
class PagingGapsTest {
  private static final List<Status.Code> GETS = List.of(OK, UNAVAILABLE, UNIMPLEMENTED);

  private final Map<List<Object>, Integer> wrongControllers = new HashMap<>();
  private final Map<List<Object>, BitSet> exposedByFacts = new HashMap<>();
  private final BitSet exposed = new BitSet();

  @Test
  void theTablesAreDerivedFromAllGaps() {
    var derived =
        List.of(
            cover(lists -> lists.stream().allMatch(Listing::isComplete)),
            cover(lists -> lists.get(1).isComplete() || !skipTheSame(lists.get(0), lists.get(2))),
            cover(lists -> true));

    assertThat(
            List.of(
                PagingGaps.IN_COMPLETE_LISTS,
                PagingGaps.IN_BROKEN_LISTS,
                PagingGaps.AROUND_A_BROKEN_LIST))
        .withFailMessage(
            "These tables expose all %d wrong controllers:%n%s",
            wrongControllers.size(),
            derived.stream().map(PagingGapsTest::source).collect(joining("\n")))
        .isEqualTo(derived);
  }

  /** Chooses gaps greedily for the controllers that earlier tables have not exposed. */
  private List<PagingGap> cover(Predicate<List<Listing>> isAllowed) {
    var candidates = new LinkedHashMap<BitSet, PagingGap>();
    for (List<Listing> lists : listsWithoutProof().stream().filter(isAllowed).toList()) {
      for (Status.Code get : GETS) {
        for (Pages pages : Pages.values()) {
          var gap = new PagingGap(get, pages, lists);
          candidates.putIfAbsent(without(exposedBy(gap), List.of(exposed)), gap);
        }
      }
    }
    var chosen = new ArrayList<BitSet>();
    while (true) {
      BitSet best = Collections.max(candidates.keySet(), Comparator.comparingInt(this::gain));
      if (gain(best) == 0) {
        break;
      }
      chosen.add(best);
      exposed.or(best);
    }
    for (BitSet each : List.copyOf(chosen)) {
      chosen.remove(each);
      if (!without(each, chosen).isEmpty()) {
        chosen.add(each);
      }
    }
    return chosen.stream()
        .map(candidates::get)
        .sorted(Comparator.comparingInt(gap -> GETS.indexOf(gap.statusOfGet())))
        .toList();
  }

  private int gain(BitSet controllers) {
    return without(controllers, List.of(exposed)).cardinality();
  }

  private static BitSet without(BitSet set, List<BitSet> others) {
    var rest = (BitSet) set.clone();
    others.forEach(rest::andNot);
    return rest;
  }

  /** All sequences of three lists in which no two complete ones in a row skip the same volume. */
  private static List<List<Listing>> listsWithoutProof() {
    var listings = new ArrayList<Listing>();
    for (List<Integer> counts : Lists.cartesianProduct(Collections.nCopies(3, List.of(1, 0, 2)))) {
      listings.add(new Listing(List.copyOf(counts), true));
      listings.add(new Listing(List.copyOf(counts), false));
    }
    return Lists.cartesianProduct(Collections.nCopies(3, listings)).stream()
        .filter(lists -> !skipTheSame(lists.get(0), lists.get(1)))
        .filter(lists -> !skipTheSame(lists.get(1), lists.get(2)))
        .toList();
  }

  private static boolean skipTheSame(Listing one, Listing other) {
    return IntStream.range(0, 3)
        .anyMatch(volume -> isAbsent(volume, one) && isAbsent(volume, other));
  }

  private static boolean isAbsent(int volume, Listing list) {
    return list.isComplete() && list.counts().get(volume) == 0;
  }

  private BitSet exposedBy(PagingGap gap) {
    var controllers = new BitSet();
    for (int poll = 0; poll < 3; poll++) {
      for (int volume = 0; volume < 3; volume++) {
        if (gap.lists().get(poll).counts().get(volume) == 0) {
          controllers.or(exposedByFacts.computeIfAbsent(facts(gap, poll, volume), this::pairs));
        }
      }
    }
    return controllers;
  }

  /** What a controller knows when a list skips a volume. */
  private static List<Object> facts(PagingGap gap, int poll, int volume) {
    Listing now = gap.lists().get(poll);
    Listing last = poll > 0 ? gap.lists().get(poll - 1) : Listing.NORMAL;
    boolean wasAbsentEarlier = poll == 2 && isAbsent(volume, gap.lists().get(0));
    return List.of(
        List.of(
            wasAbsentEarlier && now.isComplete(),
            last.counts().get(volume),
            last.isComplete(),
            now.isComplete()),
        gap.statusOfGet(),
        gap.pages(),
        List.of(Collections.frequency(now.counts(), 0), now.isComplete()),
        now.counts().contains(2),
        last.counts().contains(0));
  }

  private BitSet pairs(List<Object> facts) {
    var controllers = new BitSet();
    for (int i = 0; i < facts.size(); i++) {
      for (int j = 0; j < i; j++) {
        List<Object> pair = List.of(i, facts.get(i), j, facts.get(j));
        controllers.set(wrongControllers.computeIfAbsent(pair, key -> wrongControllers.size()));
      }
    }
    return controllers;
  }

  private static String source(List<PagingGap> table) {
    var calls = new ArrayList<String>();
    for (PagingGap gap : table) {
      String lists =
          gap.lists().stream()
              .map(list -> Joiner.on("").join(list.counts()) + (list.isComplete() ? "" : "!"))
              .collect(joining("\", \""));
      calls.add("PagingGap.of(%s, %s, \"%s\")".formatted(gap.statusOfGet(), gap.pages(), lists));
    }
    return String.join(", ", calls);
  }
}
