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
 * Laws for a controller that replaces failed PVCs: the remediator example, or the database operator
 * in tests/consumers. Each replacement that has begun goes on, or is reported as blocked, and the
 * replacements of a PVC do not pile up. A replacement is seen by the annotations on its old PV.
 */
final class ReplacementLaws {
  private static final String IN_PROGRESS = "csihealth.github.io/claim";
  private static final String AWAITING_READY = "csihealth.github.io/awaiting-ready";

  /**
   * docs/replacement-rules.md promises a report after 10 minutes without progress. That is four of
   * the three-minute rounds of {@link StorageAccidents}, and a crash may take a fifth.
   */
  private static final Duration LIMIT = Duration.ofMinutes(15);

  /** After two replacements of a PVC that gave no Ready pod, no third begins. */
  private static final int MAX_UNFINISHED = 2;

  /** A replacement makes progress if any of this changes. */
  private record State(
      String claim,
      Map<String, Boolean> isInProgressByOldVolume,
      boolean isClaimTerminating,
      List<String> uidsOfItsPods) {}

  /** A state that has lasted since this time, when the server had received this many requests. */
  private record Standstill(State state, Instant since, int requests) {}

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

  /** Checks the laws after a round. The story of the accidents so far describes a failure. */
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
          .isLessThanOrEqualTo(MAX_UNFINISHED);
      State state = stateOf(claim, volumes);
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

  private State stateOf(String claim, List<JsonNode> volumes) {
    var isInProgressByOldVolume = new HashMap<String, Boolean>();
    for (JsonNode volume : volumes) {
      if (claimOf(volume).equals(claim)) {
        isInProgressByOldVolume.put(
            Json.metadata(volume, "name"), volume.at("/metadata/annotations").has(IN_PROGRESS));
      }
    }
    JsonNode current = Json.parse(server.get("persistentvolumeclaims", "shop", claim).orElse("{}"));
    boolean isTerminating = current.path("metadata").has("deletionTimestamp");
    List<String> uidsOfItsPods =
        server.list("pods").stream()
            .filter(pod -> Json.parse(pod).findValuesAsText("claimName").contains(claim))
            .map(pod -> Pod.parse(pod).uid())
            .toList();
    return new State(claim, isInProgressByOldVolume, isTerminating, uidsOfItsPods);
  }

  /**
   * The remediator's Event is on the PVC, as data-db-0. The operator's is on its database, db-0.
   */
  private boolean isReportedAsBlocked(String claim, Standstill standstill) {
    return server.requests().stream()
        .skip(standstill.requests)
        .filter(ApiRequest.matching("create", "events", ""))
        .map(request -> Json.parse(request.body()))
        .filter(event -> event.path("reason").asText().endsWith("Blocked"))
        .map(event -> event.at("/involvedObject/name").asText())
        .anyMatch(name -> claim.equals(name) || claim.endsWith("-" + name));
  }
}
