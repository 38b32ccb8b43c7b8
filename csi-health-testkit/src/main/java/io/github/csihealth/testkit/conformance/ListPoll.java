package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;

import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A poll of a list RPC whose first page has been requested. A rule can disconnect the backend
 * before it reads the other pages.
 *
 * @param <P> the type of a page
 * @param requestPage calls the RPC with a starting token
 * @param nextToken returns the {@code next_token} of a page
 * @param findVolume returns how a volume looks in all the pages of a list
 */
record ListPoll<P>(
    List<String> volumeIds,
    RpcResult<P> firstPage,
    Function<String, RpcResult<P>> requestPage,
    Function<P, String> nextToken,
    BiFunction<List<P>, String, Sighting> findVolume)
    implements HealthView.Poll {

  /** Reads the other pages. If a page fails, each volume gets the sighting of that failure. */
  @Override
  public Map<String, Sighting> finish() throws RuleEndedException {
    var pages = new ArrayList<P>();
    var seenTokens = new HashSet<String>();
    RpcResult<P> result = firstPage;
    while (result.response() != null) {
      P page = result.responseWithoutSecret();
      pages.add(page);
      String token = nextToken.apply(page);
      if (token.isEmpty()) {
        return Maps.toMap(volumeIds, volumeId -> findVolume.apply(pages, volumeId));
      }
      boolean isRepeated = !seenTokens.add(token);
      if (isRepeated || pages.size() == Paging.MAX_PAGES) {
        throw inconclusive("the list does not end");
      }
      result = requestPage.apply(token);
    }
    Sighting failure = Sighting.ofFailure(result);
    return Maps.toMap(volumeIds, volumeId -> failure);
  }
}
