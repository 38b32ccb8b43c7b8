package io.github.csihealth.testkit.internal.paging;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A few consecutive lists that skip or repeat unhealthy volumes, as when entries move between pages
 * while a list is read.
 *
 * @param statusOfGet the status of ControllerGetVolumeHealth during these lists
 */
public record PagingGap(Status.Code statusOfGet, Pages pages, List<Listing> lists) {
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
    /** A complete list that has each volume once. */
    static final Listing NORMAL = parse("111");

    private static final List<String> VERBS_BY_COUNT = List.of("skips ", "names ", "repeats ");

    /** Reads one digit per volume, followed by "!" if the list breaks off. */
    static Listing parse(String text) {
      List<Integer> counts =
          text.chars().limit(PVCS.size()).mapToObj(Character::getNumericValue).toList();
      return new Listing(counts, !text.endsWith("!"));
    }

    String describe(Status.Code error) {
      var parts = new ArrayList<String>();
      for (int i = 0; i < PVCS.size(); i++) {
        parts.add(VERBS_BY_COUNT.get(counts.get(i)) + PVCS.get(i));
      }
      return String.join(", ", parts) + (isComplete ? "" : ", and then fails with " + error);
    }
  }

  /** Creates a gap from lists in the notation of {@link Listing#parse}. */
  static PagingGap of(Status.Code statusOfGet, Pages pages, String... lists) {
    return new PagingGap(statusOfGet, pages, Stream.of(lists).map(Listing::parse).toList());
  }

  /**
   * Returns the status of a list that fails midway: that of Get, or else INTERNAL. It is never
   * UNAVAILABLE, because a controller may retry the same page after that.
   */
  Status.Code listError() {
    return switch (statusOfGet) {
      case OK, UNIMPLEMENTED, UNAVAILABLE -> Status.Code.INTERNAL;
      default -> statusOfGet;
    };
  }

  /** Returns a heading, and one line for each list. */
  public String describe() {
    var text = new StringBuilder("The last lists, by PVC");
    if (pages == Pages.ONE_ENTRY) {
      text.append(", with one entry per page");
    }
    String resultOfGet = statusOfGet == Status.Code.OK ? "the fault" : statusOfGet.toString();
    text.append(", while Get returns " + resultOfGet + ":");
    lists.forEach(list -> text.append("\n  - ").append(list.describe(listError())));
    return text.toString();
  }
}
