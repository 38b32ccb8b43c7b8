package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.ALL_API_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.ALL_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED;
import static io.github.csihealth.testkit.contract.ContractRule.DROPPED_WRITES_SLOW_DOWN;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_READS_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_WRITES_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILURES_BLOCK_NO_OTHER_VOLUME;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_RPCS_TIME_OUT;
import static io.github.csihealth.testkit.contract.ContractRule.LATE_BINDINGS_ARE_FOLLOWED;
import static io.github.csihealth.testkit.contract.ContractRule.NAMESPACES_ARE_DISTINCT;
import static io.github.csihealth.testkit.contract.ContractRule.NEW_MESSAGES_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.ONE_ABSENCE_IS_NO_RECOVERY;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_THE_BOUND_PVC_GETS_HEALTH;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.ORDER_IS_NO_CHANGE;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_OBJECTS_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.RECREATED_PVCS_GET_THEIR_OWN_HEALTH;
import static io.github.csihealth.testkit.contract.ContractRule.REPEATED_ENTRIES_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_REPLACE_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.SHARED_VOLUMES_REACH_EACH_PVC;
import static io.github.csihealth.testkit.contract.ContractRule.STORED_HEALTH_IS_THE_BASELINE;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_IS_NOT_HEALTHY;
import static io.github.csihealth.testkit.contract.ContractRule.UNKNOWN_STATUSES_ARE_TOLERATED;
import static io.github.csihealth.testkit.contract.ContractRule.WATCHES_ARE_RESUMED;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.base.Preconditions;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Maps;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** A controller written from the KEP on gRPC, HTTP and Jackson alone, with one bug at most. */
final class PlainController implements AutoCloseable {
  enum Bug {
    NEVER_WRITES(REPORTS_ARE_STORED),
    MERGES(REPORTS_REPLACE_CONDITIONS),
    KEYS_BY_STATUS(REPORTS_ARE_STORED),
    NEVER_CLEARS(RECOVERY_CLEARS_CONDITIONS),
    ALWAYS_WRITES(UNCHANGED_HEALTH_IS_NOT_WRITTEN),
    COMPARES_ORDER(ORDER_IS_NO_CHANGE),
    KEEPS_TIME(TRANSITIONS_MOVE_THE_TIME),
    RESETS_TIME(ONLY_TRANSITIONS_MOVE_THE_TIME),
    STOPS_AT_FAILED_GET(FAILURES_BLOCK_NO_OTHER_VOLUME),
    STOPS_AT_FAILED_WRITE(FAILURES_BLOCK_NO_OTHER_VOLUME),
    IGNORES_MESSAGES(NEW_MESSAGES_ARE_STORED),
    ERROR_IS_EMPTY(FAILED_RPCS_CLEAR_NOTHING),
    USES_PARTIAL_LIST(FAILED_RPCS_CLEAR_NOTHING),
    STOPS_AT_EMPTY_PAGE(ALL_PAGES_ARE_READ),
    CLEARS_AT_ONCE(ONE_ABSENCE_IS_NO_RECOVERY),
    ADDS_UP_ABSENCES(ONE_ABSENCE_IS_NO_RECOVERY),
    ONLY_LISTS(DRIVERS_WITHOUT_LIST_ARE_POLLED),
    DROPS_UNKNOWN(UNKNOWN_IS_NOT_HEALTHY),
    WRITES_UNKNOWN(UNKNOWN_STATUSES_ARE_TOLERATED),
    IGNORES_DRIVER(ONLY_THE_BOUND_PVC_GETS_HEALTH),
    JOINS_BY_NAME(RECREATED_PVCS_GET_THEIR_OWN_HEALTH),
    WRITES_ONCE(FAILED_WRITES_ARE_RETRIED),
    SENDS_WHOLE_STATUS(OTHER_FIELDS_ARE_KEPT),
    CLEARS_ONLY_ITS_OWN(STORED_HEALTH_IS_THE_BASELINE),
    IGNORES_GATE(DROPPED_WRITES_SLOW_DOWN),
    GIVES_UP_ON_GATE(DROPPED_WRITES_SLOW_DOWN),
    LOWERS_THE_HANDLE(REPORTS_ARE_STORED),
    DOES_NOT_ESCAPE(REPORTS_ARE_STORED),
    IGNORES_HEALTHY_ENTRIES(RECOVERY_CLEARS_CONDITIONS),
    ABORTED_IS_THE_END(FAILED_RPCS_CLEAR_NOTHING),
    RETRIES_THE_TOKEN(ALL_PAGES_ARE_READ),
    DROPS_STATUS_ZERO(UNKNOWN_IS_NOT_HEALTHY),
    GIVES_UP_ON_429(FAILED_WRITES_ARE_RETRIED),
    STOPS_AT_404(FAILURES_BLOCK_NO_OTHER_VOLUME),
    CLEARS_WHAT_A_VENDOR_OMITS(ONE_ABSENCE_IS_NO_RECOVERY),
    ASSUMES_CSI(OTHER_OBJECTS_ARE_TOLERATED),
    ASSUMES_A_CLAIM(OTHER_OBJECTS_ARE_TOLERATED),
    KEYS_BY_NAME(NAMESPACES_ARE_DISTINCT),
    ONE_PVC_PER_VOLUME(SHARED_VOLUMES_REACH_EACH_PVC),
    SKIPS_WHAT_WAS_PENDING(LATE_BINDINGS_ARE_FOLLOWED),
    REJECTS_REPEATS(REPEATED_ENTRIES_ARE_TOLERATED),
    LISTS_WITHOUT_DEADLINE(HUNG_RPCS_TIME_OUT),
    GETS_WITHOUT_DEADLINE(HUNG_RPCS_TIME_OUT),
    WATCHES_ONCE(WATCHES_ARE_RESUMED),
    WATCHES_FROM_NOW_AFTER_410(WATCHES_ARE_RESUMED),
    DIES_ON_A_BOOKMARK(WATCHES_ARE_RESUMED),
    STOPS_AT_A_SHORT_PAGE(ALL_API_PAGES_ARE_READ),
    STOPS_AT_AN_EXPIRED_PAGE(ALL_API_PAGES_ARE_READ),
    STOPS_AT_A_FAILED_READ(FAILED_READS_ARE_RETRIED);

    final ContractRule rule;

    Bug(ContractRule rule) {
      this.rule = rule;
    }
  }

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final JsonMapper JSON = new JsonMapper();
  private static final Map<Integer, String> STATUSES =
      Map.of(1, "Degraded", 2, "Inaccessible", 3, "DataLoss");

  private final ContractEnvironment env;
  private final Bug bug;
  private final ControllerGrpc.ControllerBlockingStub driver;
  private final boolean lists;
  private final Map<String, Integer> absences = new HashMap<>();
  private final Map<String, List<JsonNode>> sent = new HashMap<>();
  private Instant pausedUntil = Instant.MIN;

  private final Set<String> counted = new HashSet<>();
  private final Set<JsonNode> skipped = new HashSet<>();
  private final PlainCache claims;
  private final PlainCache volumes;

  static ControllerUnderTest stepped(ContractEnvironment env, Bug bug, boolean watches) {
    var controller = new PlainController(env, bug, watches);
    return ControllerUnderTest.stepped(controller::poll, controller);
  }

  PlainController(ContractEnvironment env, Bug bug, boolean watches) {
    claims = new PlainCache(env, "persistentvolumeclaims", bug, watches);
    volumes = new PlainCache(env, "persistentvolumes", bug, watches);
    this.env = env;
    this.bug = bug;
    driver = ControllerGrpc.newBlockingStub(env.driverChannel());
    lists =
        bug == Bug.ONLY_LISTS
            || driver
                .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance())
                .getCapabilitiesList()
                .stream()
                .anyMatch(each -> each.getRpc().getType() == RPC.Type.LIST_VOLUME_HEALTH);
  }

  void poll() throws Exception {
    Instant now = env.clock().instant();
    Map<String, VolumeHealth> listed =
        bug == Bug.CLEARS_WHAT_A_VENDOR_OMITS ? listOfVendor() : lists ? list() : Map.of();
    counted.clear();
    List<JsonNode> pvcs = claims.objects();
    if (bug == Bug.KEYS_BY_NAME) {
      pvcs =
          List.copyOf(
              pvcs.stream()
                  .collect(
                      Collectors.toMap(
                          claim -> claim.at("/metadata/name"),
                          claim -> claim,
                          (one, other) -> other))
                  .values());
    }
    if (bug == Bug.SKIPS_WHAT_WAS_PENDING) {
      pvcs.stream()
          .filter(claim -> !claim.get("spec").has("volumeName"))
          .forEach(claim -> skipped.add(claim.at("/metadata/uid")));
    }
    var handles = new HashSet<String>();
    for (JsonNode volume : volumes.objects()) {
      if (bug == Bug.ASSUMES_CSI || bug == Bug.ASSUMES_A_CLAIM) {
        volume.get("spec").required(bug == Bug.ASSUMES_CSI ? "csi" : "claimRef");
      }
      if (!handles.add(volume.at("/spec/csi/volumeHandle").asText())
          && bug == Bug.ONE_PVC_PER_VOLUME) {
        continue;
      }
      String key = bug == Bug.JOINS_BY_NAME ? "name" : "uid";
      for (JsonNode claim : pvcs) {
        if (!skipped.contains(claim.at("/metadata/uid"))
            && volume.at("/spec/claimRef/" + key).equals(claim.at("/metadata/" + key))
            && (bug == Bug.IGNORES_DRIVER
                || volume.at("/spec/csi/driver").asText().equals(env.driverName()))) {
          String handle = volume.at("/spec/csi/volumeHandle").asText();
          VolumeHealth health =
              health(bug == Bug.LOWERS_THE_HANDLE ? Ascii.toLowerCase(handle) : handle, listed);
          if (health != null && !now.isBefore(pausedUntil)) {
            reconcile(claim, health);
          }
        }
      }
    }
  }

  private Map<String, VolumeHealth> list() {
    var listed = new HashMap<String, VolumeHealth>();
    String token = "";
    try {
      do {
        ControllerListVolumeHealthResponse page = page(token);
        for (VolumeHealth entry : page.getEntriesList()) {
          Preconditions.checkState(
              listed.put(entry.getVolumeId(), entry) == null || bug != Bug.REJECTS_REPEATS);
        }
        token =
            bug == Bug.STOPS_AT_EMPTY_PAGE && page.getEntriesCount() == 0
                ? ""
                : page.getNextToken();
      } while (!token.isEmpty());
    } catch (StatusRuntimeException e) {
      Bug ofToken =
          e.getStatus().getCode() == Status.Code.ABORTED
              ? Bug.ABORTED_IS_THE_END
              : Bug.USES_PARTIAL_LIST;
      if (bug != (token.isEmpty() ? Bug.ERROR_IS_EMPTY : ofToken)) {
        throw e;
      }
    }
    return listed;
  }

  private ControllerListVolumeHealthResponse page(String token) {
    try {
      return driverWithDeadlineUnless(Bug.LISTS_WITHOUT_DEADLINE)
          .controllerListVolumeHealth(
              ControllerListVolumeHealthRequest.newBuilder()
                  .setMaxEntries(2)
                  .setStartingToken(token)
                  .build());
    } catch (StatusRuntimeException e) {
      if (bug == Bug.RETRIES_THE_TOKEN && e.getStatus().getCode() == Status.Code.ABORTED) {
        return page(token);
      }
      throw e;
    }
  }

  private ControllerGrpc.ControllerBlockingStub driverWithDeadlineUnless(Bug without) {
    return bug == without ? driver : driver.withDeadlineAfter(1, TimeUnit.MINUTES);
  }

  private Map<String, VolumeHealth> listOfVendor() throws IOException {
    return Maps.transformValues(
        env.vendorHealth(),
        conditions ->
            FakeDriver.health(
                "",
                conditions.stream()
                    .map(
                        each ->
                            FakeDriver.entry(
                                VolumeHealthErrorType.valueOf(each.status().name()),
                                each.reason(),
                                each.message()))
                    .toArray(VolumeHealth.VolumeHealthEntry[]::new)));
  }

  @Override
  public void close() {
    claims.close();
    volumes.close();
  }

  private VolumeHealth health(String handle, Map<String, VolumeHealth> listed) {
    if (!lists) {
      return get(handle);
    }
    if (listed.containsKey(handle)) {
      if (bug != Bug.ADDS_UP_ABSENCES) {
        absences.remove(handle);
      }
      return bug == Bug.IGNORES_HEALTHY_ENTRIES && listed.get(handle).getHealthStatusesCount() == 0
          ? null
          : listed.get(handle);
    }
    return absences.merge(handle, counted.add(handle) ? 1 : 0, Integer::sum) >= 2
            || bug == Bug.CLEARS_AT_ONCE
            || bug == Bug.CLEARS_WHAT_A_VENDOR_OMITS
        ? VolumeHealth.getDefaultInstance()
        : null;
  }

  private VolumeHealth get(String handle) {
    try {
      return driverWithDeadlineUnless(Bug.GETS_WITHOUT_DEADLINE)
          .controllerGetVolumeHealth(
              ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(handle).build())
          .getVolumeHealth();
    } catch (StatusRuntimeException e) {
      if (bug == Bug.STOPS_AT_FAILED_GET) {
        throw e;
      }
      return null;
    }
  }

  private void reconcile(JsonNode claim, VolumeHealth health) throws Exception {
    List<JsonNode> stored = ImmutableList.copyOf(claim.at("/status/healthStatus/healthConditions"));
    var byKey = new LinkedHashMap<String, JsonNode>();
    if (bug == Bug.MERGES) {
      stored.forEach(condition -> byKey.put(key(condition), condition));
    }
    for (var entry : health.getHealthStatusesList()) {
      if (STATUSES.containsKey(entry.getStatusValue()) || bug == Bug.WRITES_UNKNOWN) {
        ObjectNode condition =
            JSON.createObjectNode()
                .put("status", STATUSES.getOrDefault(entry.getStatusValue(), "Unknown"))
                .put("reason", entry.getReason());
        byKey.put(
            key(condition),
            entry.getMessage().isEmpty()
                ? condition
                : condition.put("message", entry.getMessage()));
      }
    }
    List<JsonNode> wanted = List.copyOf(byKey.values());
    String uid = claim.at("/metadata/uid").asText();
    boolean isUnknown =
        bug != Bug.DROPS_UNKNOWN
            && health.getHealthStatusesList().stream()
                .anyMatch(entry -> entry.getStatusValue() != 0 || bug != Bug.DROPS_STATUS_ZERO);
    if (wanted.isEmpty()
        && (isUnknown
            || bug == Bug.NEVER_CLEARS
            || (bug == Bug.CLEARS_ONLY_ITS_OWN && !sent.containsKey(uid)))) {
      return;
    }
    boolean hasSameKeys =
        byKey.keySet().equals(stored.stream().map(this::key).collect(Collectors.toSet()));
    boolean isSame =
        bug == Bug.COMPARES_ORDER
            ? stored.equals(wanted)
            : Set.copyOf(stored).equals(Set.copyOf(wanted));
    if ((isSame && bug != Bug.ALWAYS_WRITES)
        || bug == Bug.NEVER_WRITES
        || (bug == Bug.IGNORES_MESSAGES && hasSameKeys)
        || (bug == Bug.WRITES_ONCE && wanted.equals(sent.get(uid)))) {
      return;
    }
    sent.put(uid, wanted);
    write(claim, wanted, bug == Bug.KEEPS_TIME || (hasSameKeys && bug != Bug.RESETS_TIME));
  }

  private String key(JsonNode condition) {
    return condition.get("status")
        + (bug == Bug.KEYS_BY_STATUS ? "" : condition.get("reason").asText());
  }

  private void write(JsonNode claim, List<JsonNode> conditions, boolean keepsTime)
      throws Exception {
    Instant now = env.clock().instant();
    ObjectNode status =
        bug == Bug.SENDS_WHOLE_STATUS ? claim.get("status").deepCopy() : JSON.createObjectNode();
    status.putNull("healthStatus");
    if (!conditions.isEmpty()) {
      status
          .putObject("healthStatus")
          .put(
              "lastTransitionTime",
              keepsTime
                  ? claim.at("/status/healthStatus/lastTransitionTime").asText(now.toString())
                  : now.toString())
          .putArray("healthConditions")
          .addAll(conditions);
    }
    JsonNode response =
        request(
            "PATCH",
            "/api/v1/namespaces/%s/persistentvolumeclaims/%s/status"
                .formatted(
                    claim.at("/metadata/namespace").asText(), claim.at("/metadata/name").asText()),
            "{\"status\": "
                + (bug == Bug.DOES_NOT_ESCAPE ? status.toString().replace("\\\"", "\"") : status)
                + "}");
    if (bug == Bug.GIVES_UP_ON_429 && response.path("code").asInt() == 429) {
      skipped.add(claim.at("/metadata/uid"));
    }
    Preconditions.checkState(bug != Bug.STOPS_AT_404 || response.path("code").asInt() != 404);
    if (bug == Bug.STOPS_AT_FAILED_WRITE && !response.has("spec")) {
      throw new IOException(response.toString());
    }
    if (!conditions.isEmpty()
        && response.has("spec")
        && !response.get("status").has("healthStatus")
        && bug != Bug.IGNORES_GATE) {
      pausedUntil = bug == Bug.GIVES_UP_ON_GATE ? Instant.MAX : now.plusSeconds(600);
    }
  }

  private JsonNode request(String method, String path, String body) throws Exception {
    return JSON.readTree(send(env, method, path, "application/merge-patch+json", body).body());
  }

  static HttpResponse<String> send(
      ContractEnvironment env, String method, String path, String contentType, String body)
      throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create(env.apiServerUrl() + path))
            .header("Content-Type", contentType)
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
