package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** What ControllerListVolumeHealth and the legacy ListVolumes have in common. */
final class Paging {

  static final int MAX_PAGES = 10_000;

  private Paging() {}

  static <P> List<P> all(Function<String, Answer<P>> call, Function<P, String> nextToken)
      throws RuleEndedException {
    var pages = new ArrayList<P>();
    Set<String> tokens = new HashSet<>();
    String token = "";
    do {
      var page = call.apply(token).requireNoSecret();
      pages.add(page);
      token = nextToken.apply(page);
    } while (!token.isEmpty() && tokens.add(token) && pages.size() < MAX_PAGES);
    return pages;
  }

  static void requireEnd(int maxEntries, String lastToken) throws RuleEndedException {
    if (!lastToken.isEmpty()) {
      throw failed(
          "with max_entries %d, the list does not end: the next_token %s repeats or never gets empty"
              .formatted(maxEntries, Report.quote(lastToken)));
    }
  }
}
