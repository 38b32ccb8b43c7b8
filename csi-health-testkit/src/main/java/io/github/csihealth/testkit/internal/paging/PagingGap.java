package io.github.csihealth.testkit.internal.paging;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A few consecutive lists that skip or repeat unhealthy volumes, as when pages shift.
 *
 * @param get how ControllerGetVolumeHealth responds meanwhile
 */
public record PagingGap(Status.Code get, Pages pages, List<Listing> lists) {
  /** The PVCs of the volumes, in the order of {@link Listing#counts}. */
  public static final List<String> PVCS = List.of("a", "b", "c");

  /** How many entries a page has. */
  public enum Pages {
    /** As many as the request allows. */
    FULL,
    ONE_ENTRY
  }

  /**
   * One list, with all its pages.
   *
   * @param counts how often it names each volume: 0, 1 or 2 times
   * @param isComplete false if it fails after those entries
   */
  public record Listing(List<Integer> counts, boolean isComplete) {
    static final Listing NORMAL = parse("111");

    /** Reads one digit per volume, followed by "!" if the list breaks off. */
    static Listing parse(String text) {
      List<Integer> counts =
          text.chars().limit(PVCS.size()).mapToObj(Character::getNumericValue).toList();
      return new Listing(counts, !text.endsWith("!"));
    }

    String describe(Status.Code error) {
      var parts = new ArrayList<String>();
      for (int i = 0; i < PVCS.size(); i++) {
        parts.add(List.of("skips ", "names ", "repeats ").get(counts.get(i)) + PVCS.get(i));
      }
      return String.join(", ", parts) + (isComplete ? "" : ", and then fails with " + error);
    }
  }

  /** Creates a gap from lists in the notation of {@link Listing#parse}. */
  static PagingGap of(Status.Code get, Pages pages, String... lists) {
    return new PagingGap(get, pages, Stream.of(lists).map(Listing::parse).toList());
  }

  /** The error of a list that breaks off. It is none that invites a retry of the same page. */
  Status.Code listError() {
    return switch (get) {
      case OK, UNIMPLEMENTED, UNAVAILABLE -> Status.Code.INTERNAL;
      default -> get;
    };
  }

  /** Returns a heading, and one line for each list. */
  public String describe() {
    var text = new StringBuilder("The last lists, by PVC");
    if (pages == Pages.ONE_ENTRY) {
      text.append(", with one entry per page");
    }
    text.append(", while Get returns " + (get == Status.Code.OK ? "the fault" : get) + ":");
    lists.forEach(list -> text.append("\n  - ").append(list.describe(listError())));
    return text.toString();
  }
}
