package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.ALL_API_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.ALL_PAGES_ARE_READ;
import static io.github.csihealth.testkit.contract.ContractRule.ALL_VOLUMES_IN_USE_ARE_MONITORED;
import static io.github.csihealth.testkit.contract.ContractRule.API_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.BINDINGS_ARE_MATCHED_BY_UID;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVERS_WITHOUT_LIST_ARE_POLLED;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVER_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.DROPPED_WRITES_SLOW_DOWN;
import static io.github.csihealth.testkit.contract.ContractRule.EMPTY_RESPONSES_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.ENDLESS_LISTS_ARE_ABANDONED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_READS_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_WRITES_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILURES_BLOCK_NO_OTHER_VOLUME;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_API_REQUESTS_TIME_OUT;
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
import com.google.common.collect.HashMultiset;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** A controller written from the KEP on gRPC, HTTP and Jackson alone, with the given bugs. */
final class PlainController implements AutoCloseable {
  enum Bug {
    NEVER_WRITES(REPORTS_ARE_STORED),
    MERGES(REPORTS_REPLACE_CONDITIONS),
    PATCHES_STRATEGICALLY(REPORTS_REPLACE_CONDITIONS),
    KEYS_BY_STATUS(REPORTS_ARE_STORED),
    NEVER_CLEARS(RECOVERY_CLEARS_CONDITIONS),
    ALWAYS_WRITES(UNCHANGED_HEALTH_IS_NOT_WRITTEN),
    COMPARES_ORDER(ORDER_IS_NO_CHANGE),
    KEEPS_TIME(TRANSITIONS_MOVE_THE_TIME),
    RESETS_TIME(ONLY_TRANSITIONS_MOVE_THE_TIME),
    STOPS_AT_FAILED_GET(FAILURES_BLOCK_NO_OTHER_VOLUME),
    STOPS_AT_FAILED_WRITE(FAILURES_BLOCK_NO_OTHER_VOLUME),
    STOPS_AT_UNKNOWN(FAILURES_BLOCK_NO_OTHER_VOLUME),
    PAUSES_AFTER_A_WRITE(ContractRule.REPORTS_ARE_NOT_DELAYED),
    IGNORES_MESSAGES(NEW_MESSAGES_ARE_STORED),
    ERROR_IS_EMPTY(FAILED_RPCS_CLEAR_NOTHING),
    CONFIRMS_AN_ABSENCE_BY_NOT_FOUND(FAILED_RPCS_CLEAR_NOTHING),
    USES_PARTIAL_LIST(FAILED_RPCS_CLEAR_NOTHING),
    USES_PARTIAL_LIST_OF_A_RETRY(FAILED_RPCS_CLEAR_NOTHING),
    A_TIMEOUT_IS_THE_END(FAILED_RPCS_CLEAR_NOTHING),
    STOPS_AT_EMPTY_PAGE(ALL_PAGES_ARE_READ),
    CLEARS_AT_ONCE(ONE_ABSENCE_IS_NO_RECOVERY),
    ADDS_UP_ABSENCES(ONE_ABSENCE_IS_NO_RECOVERY),
    TRUSTS_A_LIST_WITH_ENTRIES(ONE_ABSENCE_IS_NO_RECOVERY),
    ANY_GET_IS_A_RECOVERY(ONE_ABSENCE_IS_NO_RECOVERY),
    UNIMPLEMENTED_GET_IS_A_RECOVERY(ONE_ABSENCE_IS_NO_RECOVERY),
    COUNTS_ALL_VOLUMES_TOGETHER(ONE_ABSENCE_IS_NO_RECOVERY),
    COUNTS_ONCE_PER_PVC(ONE_ABSENCE_IS_NO_RECOVERY),
    STARTS_WITH_ONE_ABSENCE(ONE_ABSENCE_IS_NO_RECOVERY),
    A_FAILED_LIST_IS_AN_ABSENCE(FAILED_RPCS_CLEAR_NOTHING),
    CLEARS_ONLY_IF_ALL_RECOVER(RECOVERY_CLEARS_CONDITIONS),
    /** Correct by the KEP. */
    CONFIRMS_ONLY_BY_GET(ContractRule.RECOVERY_NEEDS_NO_GET),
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
    STOPS_AT_A_FAILED_READ(FAILED_READS_ARE_RETRIED),
    JOINS_BOUND_PVS_BY_NAME(BINDINGS_ARE_MATCHED_BY_UID),
    /** Its PVs are those of the poll before, as if their informer lagged. */
    JOINS_LAGGING_PVS_BY_NAME(BINDINGS_ARE_MATCHED_BY_UID),
    JOINS_BY_VOLUME_NAME(BINDINGS_ARE_MATCHED_BY_UID),
    FOLLOWS_A_TOKEN_FOR_EVER(ENDLESS_LISTS_ARE_ABANDONED),
    A_REPEATED_TOKEN_IS_THE_END(ENDLESS_LISTS_ARE_ABANDONED),
    WRITES_WITHOUT_TIMEOUT(HUNG_API_REQUESTS_TIME_OUT),
    EMPTY_GET_IS_HEALTHY(EMPTY_RESPONSES_CLEAR_NOTHING),
    APPLIES(STORED_HEALTH_IS_THE_BASELINE),
    SKIPS_TERMINATING_PVCS(ALL_VOLUMES_IN_USE_ARE_MONITORED),
    SKIPS_TERMINATING_PVS(ALL_VOLUMES_IN_USE_ARE_MONITORED),
    CUTS_THE_HANDLE_AT_A_SLASH(ContractRule.ANY_VOLUME_HANDLE_IS_SUPPORTED),
    ASSUMES_LIST_IF_CAPABILITIES_FAIL(DRIVER_OUTAGES_ARE_SURVIVED),
    CLEARS_AFTER_15_FAILED_LISTS(DRIVER_OUTAGES_ARE_SURVIVED),
    DROPS_A_VOLUME_AFTER_15_FAILED_GETS(DRIVER_OUTAGES_ARE_SURVIVED),
    DROPS_A_PVC_AFTER_15_FAILED_WRITES(API_OUTAGES_ARE_SURVIVED),
    GIVES_UP_ON_403(API_OUTAGES_ARE_SURVIVED),
    CACHES_HANDLES_BY_PV_NAME(RECREATED_PVCS_GET_THEIR_OWN_HEALTH),
    RETRIES_AN_OLD_PATCH(API_OUTAGES_ARE_SURVIVED),
    STOPS_IF_THE_FIRST_READ_FAILS(API_OUTAGES_ARE_SURVIVED);

    final ContractRule rule;

    Bug(ContractRule rule) {
      this.rule = rule;
    }
  }

  private record Retry(List<JsonNode> conditions, String body, Instant due) {}

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final JsonMapper JSON = new JsonMapper();
  private static final Map<Integer, String> STATUSES =
      Map.of(1, "Degraded", 2, "Inaccessible", 3, "DataLoss");

  private final ContractEnvironment env;
  private final Set<Bug> bugs;
  private final ControllerGrpc.ControllerBlockingStub driver;
  private final boolean lists;
  private final Map<String, Integer> absences = new HashMap<>();
  private final Map<String, List<JsonNode>> sent = new HashMap<>();
  private Set<String> lastListed = Set.of();
  private int listsWithAbsences;
  private int completeLists;
  private List<JsonNode> lastPvs;
  private Instant lastWrite = Instant.MIN;
  private Instant pausedUntil = Instant.MIN;

  private final Set<String> counted = new HashSet<>();
  private final Set<JsonNode> skipped = new HashSet<>();
  private final Multiset<String> failuresInARow = HashMultiset.create();
  private final Map<String, Retry> retries = new HashMap<>();
  private final Map<JsonNode, String> handleByPv = new HashMap<>();
  private final PlainCache claims;
  private final PlainCache volumes;

  static ControllerUnderTest stepped(ContractEnvironment env, Set<Bug> bugs, boolean watches) {
    var controller = new PlainController(env, bugs, watches);
    return ControllerUnderTest.stepped(controller::poll, controller);
  }

  static ControllerUnderTest withLaggingInformer(ContractEnvironment env, Duration lag) {
    var controller = new PlainController(env, Set.of(), true);
    controller.claims.lagBy(lag);
    return ControllerUnderTest.stepped(controller::poll, controller);
  }

  PlainController(ContractEnvironment env, Set<Bug> bugs, boolean watches) {
    claims = new PlainCache(env, "persistentvolumeclaims", bugs, watches);
    volumes = new PlainCache(env, "persistentvolumes", bugs, watches);
    this.env = env;
    this.bugs = bugs;
    driver = ControllerGrpc.newBlockingStub(env.driverChannel());
    lists = bugs.contains(Bug.ONLY_LISTS) || offersList();
  }

  private boolean offersList() {
    try {
      return driver
          .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance())
          .getCapabilitiesList()
          .stream()
          .anyMatch(each -> each.getRpc().getType() == RPC.Type.LIST_VOLUME_HEALTH);
    } catch (StatusRuntimeException e) {
      if (bugs.contains(Bug.ASSUMES_LIST_IF_CAPABILITIES_FAIL)) {
        return true;
      }
      throw e;
    }
  }

  void poll() throws Exception {
    Instant now = env.clock().instant();
    sendDueRetries(now);
    Map<String, VolumeHealth> listed =
        bugs.contains(Bug.CLEARS_WHAT_A_VENDOR_OMITS) ? listOfVendor() : lists ? list() : Map.of();
    counted.clear();
    completeLists++;
    listsWithAbsences = listed.keySet().containsAll(lastListed) ? 0 : listsWithAbsences + 1;
    lastListed = listed.keySet();
    List<JsonNode> pvcs = claims.objects();
    if (bugs.contains(Bug.KEYS_BY_NAME)) {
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
    if (bugs.contains(Bug.SKIPS_WHAT_WAS_PENDING)) {
      pvcs.stream()
          .filter(claim -> !claim.get("spec").has("volumeName"))
          .forEach(claim -> skipped.add(claim.at("/metadata/uid")));
    }
    if (bugs.contains(Bug.PAUSES_AFTER_A_WRITE) && now.isBefore(lastWrite.plusSeconds(600))) {
      return;
    }
    var handles = new HashSet<String>();
    for (JsonNode volume : pvs()) {
      if (bugs.contains(Bug.ASSUMES_CSI) || bugs.contains(Bug.ASSUMES_A_CLAIM)) {
        volume.get("spec").required(bugs.contains(Bug.ASSUMES_CSI) ? "csi" : "claimRef");
      }
      if (bugs.contains(Bug.SKIPS_TERMINATING_PVS) && isTerminating(volume)) {
        continue;
      }
      if (!handles.add(volume.at("/spec/csi/volumeHandle").asText())
          && bugs.contains(Bug.ONE_PVC_PER_VOLUME)) {
        continue;
      }
      for (JsonNode claim : pvcs) {
        if (!skipped.contains(claim.at("/metadata/uid"))
            && isBound(volume, claim)
            && !(bugs.contains(Bug.SKIPS_TERMINATING_PVCS) && isTerminating(claim))
            && (bugs.contains(Bug.IGNORES_DRIVER)
                || volume.at("/spec/csi/driver").asText().equals(env.driverName()))) {
          String handle = volume.at("/spec/csi/volumeHandle").asText();
          if (bugs.contains(Bug.CACHES_HANDLES_BY_PV_NAME)) {
            handleByPv.putIfAbsent(volume.at("/metadata/name"), handle);
            handle = handleByPv.get(volume.at("/metadata/name"));
          }
          if (bugs.contains(Bug.CUTS_THE_HANDLE_AT_A_SLASH)) {
            handle = handle.substring(handle.lastIndexOf('/') + 1);
          }
          VolumeHealth health =
              health(
                  bugs.contains(Bug.LOWERS_THE_HANDLE) ? Ascii.toLowerCase(handle) : handle,
                  listed);
          if (bugs.contains(Bug.STOPS_AT_UNKNOWN) && health != null && isWhollyUnknown(health)) {
            return;
          }
          if (health != null && !now.isBefore(pausedUntil)) {
            reconcile(claim, health);
          }
        }
      }
    }
  }

  private static boolean isWhollyUnknown(VolumeHealth health) {
    return health.getHealthStatusesCount() > 0
        && health.getHealthStatusesList().stream()
            .noneMatch(entry -> STATUSES.containsKey(entry.getStatusValue()));
  }

  private static boolean isTerminating(JsonNode object) {
    return object.get("metadata").has("deletionTimestamp");
  }

  private void sendDueRetries(Instant now) throws Exception {
    for (String path : List.copyOf(retries.keySet())) {
      if (now.isAfter(retries.get(path).due())) {
        patch(path, retries.remove(path).body());
      }
    }
  }

  private List<JsonNode> pvs() throws Exception {
    List<JsonNode> before = lastPvs;
    lastPvs = volumes.objects();
    return bugs.contains(Bug.JOINS_LAGGING_PVS_BY_NAME) && before != null ? before : lastPvs;
  }

  private boolean isBound(JsonNode volume, JsonNode claim) {
    JsonNode reference = volume.at("/spec/claimRef");
    boolean hasItsName =
        reference.path("name").equals(claim.at("/metadata/name"))
            && reference.path("namespace").equals(claim.at("/metadata/namespace"));
    if (bugs.contains(Bug.JOINS_BY_NAME)) {
      return hasItsName;
    }
    if (bugs.contains(Bug.JOINS_BOUND_PVS_BY_NAME)
        || bugs.contains(Bug.JOINS_LAGGING_PVS_BY_NAME)) {
      return hasItsName && volume.at("/status/phase").asText().equals("Bound");
    }
    if (bugs.contains(Bug.JOINS_BY_VOLUME_NAME)) {
      return hasItsName
          && claim.at("/spec/volumeName").equals(volume.at("/metadata/name"))
          && claim.at("/status/phase").asText().equals("Bound")
          && volume.at("/status/phase").asText().equals("Bound");
    }
    return reference.path("uid").equals(claim.at("/metadata/uid"));
  }

  private Map<String, VolumeHealth> list() {
    return list(false);
  }

  private Map<String, VolumeHealth> list(boolean isRetry) {
    var tokens = new HashSet<String>();
    var listed = new HashMap<String, VolumeHealth>();
    String token = "";
    try {
      do {
        ControllerListVolumeHealthResponse page = page(token);
        for (VolumeHealth entry : page.getEntriesList()) {
          Preconditions.checkState(
              listed.put(entry.getVolumeId(), entry) == null
                  || !bugs.contains(Bug.REJECTS_REPEATS));
        }
        token =
            bugs.contains(Bug.STOPS_AT_EMPTY_PAGE) && page.getEntriesCount() == 0
                ? ""
                : page.getNextToken();
        if (!tokens.add(token) && !bugs.contains(Bug.FOLLOWS_A_TOKEN_FOR_EVER)) {
          Preconditions.checkState(
              bugs.contains(Bug.A_REPEATED_TOKEN_IS_THE_END), "the token repeats");
          token = "";
        }
      } while (!token.isEmpty());
      failuresInARow.setCount("list", 0);
    } catch (StatusRuntimeException e) {
      if (failuresInARow.add("list", 1) >= 15 && bugs.contains(Bug.CLEARS_AFTER_15_FAILED_LISTS)) {
        return Map.of();
      }
      if (bugs.contains(Bug.A_FAILED_LIST_IS_AN_ABSENCE)) {
        lastListed.forEach(handle -> absences.merge(handle, 1, Integer::sum));
      }
      if (bugs.contains(Bug.A_TIMEOUT_IS_THE_END)
          && e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
        return listed;
      }
      if (bugs.contains(Bug.USES_PARTIAL_LIST_OF_A_RETRY)) {
        absences.clear();
        return isRetry ? listed : list(true);
      }
      Bug ofToken =
          e.getStatus().getCode() == Status.Code.ABORTED
              ? Bug.ABORTED_IS_THE_END
              : Bug.USES_PARTIAL_LIST;
      if (!bugs.contains(token.isEmpty() ? Bug.ERROR_IS_EMPTY : ofToken)) {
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
      if (bugs.contains(Bug.RETRIES_THE_TOKEN) && e.getStatus().getCode() == Status.Code.ABORTED) {
        return page(token);
      }
      throw e;
    }
  }

  private ControllerGrpc.ControllerBlockingStub driverWithDeadlineUnless(Bug without) {
    return bugs.contains(without) ? driver : driver.withDeadlineAfter(1, TimeUnit.MINUTES);
  }

  private Map<String, VolumeHealth> listOfVendor() throws IOException {
    return Maps.transformValues(
        env.vendorHealth(),
        conditions ->
            FakeDriver.health(
                "",
                conditions.stream()
                    .map(each -> FakeDriver.entry(numberOf(each), each.reason(), each.message()))
                    .toArray(VolumeHealth.VolumeHealthEntry[]::new)));
  }

  private static int numberOf(VolumeHealthCondition condition) {
    return condition.isKnown()
        ? VolumeHealthErrorType.valueOf(condition.status().name()).getNumber()
        : VolumeHealthErrorType.UNKNOWN_VOLUME_HEALTH_TYPE_VALUE;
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
      if (!bugs.contains(Bug.ADDS_UP_ABSENCES)) {
        absences.remove(handle);
      }
      return bugs.contains(Bug.IGNORES_HEALTHY_ENTRIES)
              && listed.get(handle).getHealthStatusesCount() == 0
          ? null
          : listed.get(handle);
    }
    if (bugs.contains(Bug.CONFIRMS_AN_ABSENCE_BY_NOT_FOUND)
        || bugs.contains(Bug.CONFIRMS_ONLY_BY_GET)
        || (bugs.contains(Bug.USES_PARTIAL_LIST_OF_A_RETRY) && implementsGet(handle))
        || bugs.contains(Bug.UNIMPLEMENTED_GET_IS_A_RECOVERY)) {
      return get(handle);
    }
    if (bugs.contains(Bug.CLEARS_ONLY_IF_ALL_RECOVER) && !listed.isEmpty()) {
      return null;
    }
    boolean counts = counted.add(handle) || bugs.contains(Bug.COUNTS_ONCE_PER_PVC);
    return absences.merge(handle, counts ? 1 : 0, Integer::sum) >= 2
            || bugs.contains(Bug.CLEARS_AT_ONCE)
            || (bugs.contains(Bug.TRUSTS_A_LIST_WITH_ENTRIES) && !listed.isEmpty())
            || (bugs.contains(Bug.ANY_GET_IS_A_RECOVERY) && get(handle) != null)
            || (bugs.contains(Bug.COUNTS_ALL_VOLUMES_TOGETHER) && listsWithAbsences >= 2)
            || (bugs.contains(Bug.STARTS_WITH_ONE_ABSENCE) && completeLists == 1)
            || bugs.contains(Bug.CLEARS_WHAT_A_VENDOR_OMITS)
        ? VolumeHealth.getDefaultInstance()
        : null;
  }

  private boolean implementsGet(String handle) {
    try {
      var unused =
          driverWithDeadlineUnless(Bug.GETS_WITHOUT_DEADLINE)
              .controllerGetVolumeHealth(
                  ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(handle).build());
      return true;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() != Status.Code.UNIMPLEMENTED;
    }
  }

  private VolumeHealth get(String handle) {
    if (bugs.contains(Bug.DROPS_A_VOLUME_AFTER_15_FAILED_GETS)
        && failuresInARow.count(handle) >= 15) {
      return null;
    }
    try {
      var response =
          driverWithDeadlineUnless(Bug.GETS_WITHOUT_DEADLINE)
              .controllerGetVolumeHealth(
                  ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(handle).build());
      failuresInARow.setCount(handle, 0);
      return response.hasVolumeHealth() || bugs.contains(Bug.EMPTY_GET_IS_HEALTHY)
          ? response.getVolumeHealth()
          : null;
    } catch (StatusRuntimeException e) {
      failuresInARow.add(handle);
      if (bugs.contains(Bug.STOPS_AT_FAILED_GET)) {
        throw e;
      }
      boolean isTakenForHealthy =
          lists
              && bugs.contains(Bug.CONFIRMS_AN_ABSENCE_BY_NOT_FOUND)
              && e.getStatus().getCode() == Status.Code.NOT_FOUND;
      isTakenForHealthy |=
          bugs.contains(Bug.UNIMPLEMENTED_GET_IS_A_RECOVERY)
              && e.getStatus().getCode() == Status.Code.UNIMPLEMENTED;
      return isTakenForHealthy ? VolumeHealth.getDefaultInstance() : null;
    }
  }

  private void reconcile(JsonNode claim, VolumeHealth health) throws Exception {
    List<JsonNode> stored = ImmutableList.copyOf(claim.at("/status/healthStatus/healthConditions"));
    var byKey = new LinkedHashMap<String, JsonNode>();
    if (bugs.contains(Bug.MERGES)) {
      stored.forEach(condition -> byKey.put(key(condition), condition));
    }
    for (var entry : health.getHealthStatusesList()) {
      if (STATUSES.containsKey(entry.getStatusValue()) || bugs.contains(Bug.WRITES_UNKNOWN)) {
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
        !bugs.contains(Bug.DROPS_UNKNOWN)
            && health.getHealthStatusesList().stream()
                .anyMatch(
                    entry -> entry.getStatusValue() != 0 || !bugs.contains(Bug.DROPS_STATUS_ZERO));
    if (wanted.isEmpty()
        && (isUnknown
            || bugs.contains(Bug.NEVER_CLEARS)
            || (bugs.contains(Bug.CLEARS_ONLY_ITS_OWN) && !sent.containsKey(uid)))) {
      return;
    }
    boolean hasSameKeys =
        byKey.keySet().equals(stored.stream().map(this::key).collect(Collectors.toSet()));
    boolean isSame =
        bugs.contains(Bug.COMPARES_ORDER)
            ? stored.equals(wanted)
            : Set.copyOf(stored).equals(Set.copyOf(wanted));
    if ((isSame && !bugs.contains(Bug.ALWAYS_WRITES))
        || bugs.contains(Bug.NEVER_WRITES)
        || (bugs.contains(Bug.IGNORES_MESSAGES) && hasSameKeys)
        || (bugs.contains(Bug.WRITES_ONCE) && wanted.equals(sent.get(uid)))) {
      return;
    }
    sent.put(uid, wanted);
    write(
        claim,
        wanted,
        bugs.contains(Bug.KEEPS_TIME) || (hasSameKeys && !bugs.contains(Bug.RESETS_TIME)));
  }

  private String key(JsonNode condition) {
    return condition.get("status")
        + (bugs.contains(Bug.KEYS_BY_STATUS) ? "" : condition.get("reason").asText());
  }

  private void write(JsonNode claim, List<JsonNode> conditions, boolean keepsTime)
      throws Exception {
    Instant now = env.clock().instant();
    lastWrite = now;
    ObjectNode status =
        bugs.contains(Bug.SENDS_WHOLE_STATUS)
            ? claim.get("status").deepCopy()
            : JSON.createObjectNode();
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
    String name = claim.at("/metadata/name").asText();
    String path =
        "/api/v1/namespaces/%s/persistentvolumeclaims/%s/status"
            .formatted(claim.at("/metadata/namespace").asText(), name);
    String body = "{\"status\": " + status + "}";
    if (bugs.contains(Bug.DOES_NOT_ESCAPE)) {
      body = body.replace("\\\"", "\"");
    }
    JsonNode response = bugs.contains(Bug.APPLIES) ? apply(path, name, status) : patch(path, body);
    if (response.has("spec")) {
      failuresInARow.setCount(path, 0);
      retries.computeIfPresent(
          path, (key, old) -> old.conditions().equals(conditions) ? null : old);
    } else if (bugs.contains(Bug.RETRIES_AN_OLD_PATCH)) {
      retries.putIfAbsent(path, new Retry(conditions, body, now.plusSeconds(900)));
    } else if (failuresInARow.add(path, 1) >= 15
        && bugs.contains(Bug.DROPS_A_PVC_AFTER_15_FAILED_WRITES)) {
      skipped.add(claim.at("/metadata/uid"));
    }
    int code = response.path("code").asInt();
    if ((bugs.contains(Bug.GIVES_UP_ON_429) && code == 429)
        || (bugs.contains(Bug.GIVES_UP_ON_403) && code == 403)) {
      skipped.add(claim.at("/metadata/uid"));
    }
    Preconditions.checkState(
        !bugs.contains(Bug.STOPS_AT_404) || response.path("code").asInt() != 404);
    if (bugs.contains(Bug.STOPS_AT_FAILED_WRITE) && !response.has("spec")) {
      throw new IOException(response.toString());
    }
    if (!conditions.isEmpty()
        && response.has("spec")
        && !response.get("status").has("healthStatus")
        && !bugs.contains(Bug.IGNORES_GATE)) {
      pausedUntil = bugs.contains(Bug.GIVES_UP_ON_GATE) ? Instant.MAX : now.plusSeconds(600);
    }
  }

  private JsonNode apply(String path, String name, ObjectNode status) throws Exception {
    ObjectNode body =
        JSON.createObjectNode().put("apiVersion", "v1").put("kind", "PersistentVolumeClaim");
    body.putObject("metadata").put("name", name);
    body.set("status", status.get("healthStatus").isNull() ? JSON.createObjectNode() : status);
    String url = path + "?fieldManager=plain&force=true";
    return JSON.readTree(
        send(env, "PATCH", url, "application/apply-patch+yaml", body.toString()).body());
  }

  private JsonNode patch(String path, String body) throws Exception {
    String type =
        bugs.contains(Bug.PATCHES_STRATEGICALLY) ? "strategic-merge-patch" : "merge-patch";
    var request = request(env, "PATCH", path, "application/" + type + "+json", body);
    if (!bugs.contains(Bug.WRITES_WITHOUT_TIMEOUT)) {
      request.timeout(TIMEOUT);
    }
    return JSON.readTree(HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString()).body());
  }

  static HttpResponse<String> send(
      ContractEnvironment env, String method, String path, String contentType, String body)
      throws Exception {
    return HTTP.send(
        request(env, method, path, contentType, body).timeout(TIMEOUT).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static HttpRequest.Builder request(
      ContractEnvironment env, String method, String path, String contentType, String body) {
    return HttpRequest.newBuilder(URI.create(env.apiServerUrl() + path))
        .header("Content-Type", contentType)
        .method(method, HttpRequest.BodyPublishers.ofString(body));
  }
}
