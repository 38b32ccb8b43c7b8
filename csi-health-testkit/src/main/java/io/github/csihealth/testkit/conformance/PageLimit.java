package io.github.csihealth.testkit.conformance;

import java.util.List;

/** The {@code max_entries} that a list request should have. {@link PageSize} has the numbers. */
enum PageLimit {
  /** The driver may put all entries on one page. */
  UNLIMITED,

  /** The smallest page size that the driver accepts, which gives the most pages. */
  SMALLEST,

  /** The page size of this SDK's sidecar and pollers, which do not retry after a rejection. */
  SIDECAR,

  /** An invalid limit, which the driver should reject. */
  NEGATIVE;

  /** The limits with which a rule reads a list twice, to find bugs in pagination. */
  static final List<PageLimit> UNLIMITED_AND_SMALLEST = List.of(UNLIMITED, SMALLEST);
}
