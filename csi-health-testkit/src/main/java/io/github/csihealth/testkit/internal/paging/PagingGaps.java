package io.github.csihealth.testkit.internal.paging;

import static io.github.csihealth.testkit.internal.paging.PagingGap.Pages.FULL;
import static io.github.csihealth.testkit.internal.paging.PagingGap.Pages.ONE_ENTRY;
import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.UNAVAILABLE;
import static io.grpc.Status.Code.UNIMPLEMENTED;

import io.grpc.Status;
import java.util.List;
import java.util.stream.Stream;

/**
 * The paging gaps that the controller contract plays. No gap is proof that a volume has recovered,
 * so the controller must keep the stored health.
 *
 * <p>A row has the status of ControllerGetVolumeHealth, the page size, and one string for each
 * consecutive list. The three digits say how often that list names the volumes of the PVCs a, b and
 * c, and "!" means that the list then fails. For example, in {@code OK, FULL, "111", "112!",
 * "110"}, Get works and pages are full. The first list names each volume once. The second names a
 * and b once and c twice, and then fails. The third is complete, but skips c.
 *
 * <p>{@code PagingGapsTest} checks the first three tables against all gaps of three volumes and
 * three lists. If it fails, it names a gap to add or to remove. UNIMPLEMENTED comes last in each,
 * because a controller need not call Get again after it.
 */
public final class PagingGaps {
  /** All lists are complete. */
  public static final List<PagingGap> IN_COMPLETE_LISTS =
      List.of(
          PagingGap.of(OK, FULL, "002", "120", "001"),
          PagingGap.of(OK, ONE_ENTRY, "000", "112", "110"),
          PagingGap.of(UNAVAILABLE, ONE_ENTRY, "102", "112", "000"),
          PagingGap.of(UNAVAILABLE, FULL, "100", "112", "000"),
          PagingGap.of(UNAVAILABLE, FULL, "111", "110", "101"),
          PagingGap.of(UNIMPLEMENTED, ONE_ENTRY, "110", "022", "200"),
          PagingGap.of(UNIMPLEMENTED, FULL, "000", "111", "102"));

  /** Some lists break off. */
  public static final List<PagingGap> IN_BROKEN_LISTS =
      List.of(
          PagingGap.of(OK, FULL, "110!", "100!", "000"),
          PagingGap.of(OK, ONE_ENTRY, "112", "120!", "000"),
          PagingGap.of(OK, FULL, "111!", "110", "000!"),
          PagingGap.of(OK, FULL, "112!", "110!", "110"),
          PagingGap.of(OK, FULL, "111", "112!", "110"),
          PagingGap.of(UNAVAILABLE, ONE_ENTRY, "002!", "020", "000!"),
          PagingGap.of(UNAVAILABLE, FULL, "111!", "102!", "200!"),
          PagingGap.of(UNAVAILABLE, FULL, "111!", "110", "110!"),
          PagingGap.of(UNIMPLEMENTED, ONE_ENTRY, "000!", "102!", "000!"),
          PagingGap.of(UNIMPLEMENTED, FULL, "112!", "020", "002!"),
          PagingGap.of(UNIMPLEMENTED, FULL, "111", "110!", "110"));

  /** Two complete lists skip a volume, and one between them breaks off. */
  public static final List<PagingGap> AROUND_A_BROKEN_LIST =
      List.of(
          PagingGap.of(OK, FULL, "000", "102!", "000"),
          PagingGap.of(OK, FULL, "110", "111!", "110"),
          PagingGap.of(UNAVAILABLE, ONE_ENTRY, "100", "112!", "200"),
          PagingGap.of(UNAVAILABLE, FULL, "110", "110!", "110"),
          PagingGap.of(UNIMPLEMENTED, ONE_ENTRY, "100", "110!", "200"),
          PagingGap.of(UNIMPLEMENTED, FULL, "110", "112!", "110"));

  /** Lists break off, and Get fails, with the other errors that a working driver can have. */
  public static final List<PagingGap> WITH_OTHER_ERRORS =
      Stream.of(
              Status.Code.DEADLINE_EXCEEDED,
              Status.Code.CANCELLED,
              Status.Code.UNKNOWN,
              Status.Code.RESOURCE_EXHAUSTED)
          .map(code -> PagingGap.of(code, FULL, "000!", "100!", "100"))
          .toList();

  /** A list breaks off, and so does its retry. Then a complete list skips the same volume. */
  public static final List<PagingGap> AFTER_A_BROKEN_RETRY =
      List.of(PagingGap.of(UNIMPLEMENTED, FULL, "110!", "110!", "110"));

  private PagingGaps() {}

  /** Returns the simplest gap: one list skips the first volume, and the next list the second. */
  public static PagingGap inTurn(Status.Code statusOfGet) {
    return PagingGap.of(statusOfGet, FULL, "011", "101");
  }
}
