package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** The pagination that ControllerListVolumeHealth and the legacy ListVolumes have in common. */
final class Paging {

  /** The {@code starting_token} of the first page. */
  static final String FIRST_PAGE = "";

  /** A {@code starting_token} that no driver has issued. */
  static final String UNKNOWN_TOKEN = "csi-health-conformance-no-such-token";

  /** A list with more pages counts as endless. */
  static final int MAX_PAGES = 10_000;

  private Paging() {}

  /**
   * Reads the pages of a list. Gives up if a token repeats, or after {@link #MAX_PAGES}; the last
   * page then has a {@code next_token}, which the caller should check.
   */
  static <P> List<P> readPages(
      Function<String, RpcResult<P>> requestPage, Function<P, String> nextToken)
      throws RuleEndedException {
    var pages = new ArrayList<P>();
    Set<String> seenTokens = new HashSet<>();
    String token = FIRST_PAGE;
    while (true) {
      P page = requestPage.apply(token).responseWithoutSecret();
      pages.add(page);
      token = nextToken.apply(page);
      boolean isRepeated = !seenTokens.add(token);
      if (token.isEmpty() || isRepeated || pages.size() == MAX_PAGES) {
        return pages;
      }
    }
  }

  /** Fails the rule if the last page that was read still has a {@code next_token}. */
  static void requireEnd(int maxEntries, String lastToken) throws RuleEndedException {
    if (!lastToken.isEmpty()) {
      throw failed(
          "with max_entries %s, the list does not end: the next_token %s repeats or never gets empty"
              .formatted(maxEntries, DriverTexts.quote(lastToken)));
    }
  }
}
