package io.github.csihealth.testkit.support;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.HashMultiset;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks from the outside that each replacement that has begun goes on, or is reported as blocked,
 * and that the replacements of a PVC do not pile up.
 */
final class ReplacementLaws {
  private static final String IN_PROGRESS = "csihealth.github.io/claim";
  private static final String AWAITING_READY = "csihealth.github.io/awaiting-ready";

  /** The stated ten minutes, rounded up to whole rounds, and one round that a crash may take. */
  private static final Duration LIMIT = Duration.ofMinutes(15);

  /** What a PVC's replacements looked like, since when, and after how many requests. */
  private record Standstill(List<Object> state, Instant since, int requests) {}

  private final InMemoryApiServer server;
  private Map<String, Standstill> standstillsByClaim = Map.of();
  private int reportedStandstills;

  ReplacementLaws(InMemoryApiServer server) {
    this.server = server;
  }

  /** How often a replacement has been found standing still, and reported. */
  int reportedStandstills() {
    return reportedStandstills;
  }

  void check(Instant now, Object story) {
    var standstills = new HashMap<String, Standstill>();
    var unfinished = HashMultiset.<String>create();
    List<JsonNode> volumes =
        server.list("persistentvolumes").stream()
            .map(Json::parse)
            .filter(ReplacementLaws::isUnfinished)
            .toList();
    volumes.forEach(volume -> unfinished.add(claimOf(volume)));
    for (String claim : unfinished.elementSet()) {
      assertThat(unfinished.count(claim))
          .as("unfinished replacements of %s after %s", claim, story)
          .isLessThanOrEqualTo(2);
      List<Object> state = stateOf(claim, volumes);
      Standstill standstill = standstillsByClaim.get(claim);
      if (standstill == null || !standstill.state.equals(state)) {
        standstill = new Standstill(state, now, server.requests().size());
      }
      standstills.put(claim, standstill);
      if (!now.isBefore(standstill.since.plus(LIMIT))) {
        assertThat(isReportedAsBlocked(claim, standstill))
            .as("%s is blocked after %s", state, story)
            .isTrue();
        reportedStandstills++;
      }
    }
    standstillsByClaim = standstills;
  }

  private static boolean isUnfinished(JsonNode volume) {
    JsonNode annotations = volume.at("/metadata/annotations");
    return annotations.has(IN_PROGRESS) || annotations.has(AWAITING_READY);
  }

  private static String claimOf(JsonNode volume) {
    return volume.at("/spec/claimRef/name").asText();
  }

  /** The stage of each old PV, whether the PVC is Terminating, and which pods use it. */
  private List<Object> stateOf(String claim, List<JsonNode> volumes) {
    JsonNode current = Json.parse(server.get("persistentvolumeclaims", "shop", claim).orElse("{}"));
    return List.of(
        claim,
        volumes.stream()
            .filter(volume -> claimOf(volume).equals(claim))
            .map(
                volume ->
                    Json.metadata(volume, "name")
                        + " "
                        + volume.at("/metadata/annotations").has(IN_PROGRESS))
            .toList(),
        current.path("metadata").has("deletionTimestamp"),
        server.list("pods").stream()
            .filter(pod -> pod.contains('"' + claim + '"'))
            .map(pod -> Pod.parse(pod).uid())
            .toList());
  }

  /** Both examples emit an Event, on the PVC or on its database. The names of both end alike. */
  private boolean isReportedAsBlocked(String claim, Standstill standstill) {
    return server.requests().stream()
        .skip(standstill.requests)
        .filter(ApiRequest.matching("create", "events", ""))
        .map(request -> Json.parse(request.body()))
        .anyMatch(
            event ->
                event.path("reason").asText().endsWith("Blocked")
                    && claim.endsWith(event.at("/involvedObject/name").asText()));
  }
}
