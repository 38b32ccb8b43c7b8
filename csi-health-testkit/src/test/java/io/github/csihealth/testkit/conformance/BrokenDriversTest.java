package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.Rules.CATCHES_UP;
import static io.github.csihealth.testkit.conformance.Rules.FOLLOWS_CHANGES;
import static io.github.csihealth.testkit.conformance.Rules.KEEPS_VOLUMES_APART;
import static io.github.csihealth.testkit.conformance.Rules.REPORTS_AN_EARLIER_FAULT;
import static io.github.csihealth.testkit.conformance.Rules.SURVIVES_AN_OUTAGE;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.NODE_GET_STORAGE_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.NODE_GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static io.github.csihealth.testkit.driver.FakeDriver.page;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeCapability;
import io.github.csihealth.csi.v1.VolumeCapability.AccessMode.Mode;
import io.github.csihealth.csi.v1.VolumeCapability.BlockVolume;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each rule finds a driver that breaks it. A driver is tried on the rules that it breaks. In the
 * profile "nightly" it is tried on all rules, to show that the others find nothing.
 */
@Timeout(600)
@Tag("slow")
class BrokenDriversTest {

  private static final boolean ALL_RULES = Boolean.getBoolean("csihealth.allRules");

  /** It exceeds the limit of 128 in bytes, but not in characters. */
  private static final String TEXT_OF_130_BYTES = "é".repeat(65);

  private static final Map<String, String> SECRETS = Map.of("password", "open sesame");

  /**
   * A driver with a fault.
   *
   * @param description what the driver does wrong
   * @param fault returns the interceptor that turns a good driver into this one, and may also
   *     change the settings of the good driver
   * @param rules the names of the rules that it breaks
   * @param ambiguous those of the rules that only warn, although they are required, because the
   *     injector could have caused the same
   */
  record Broken(
      String description,
      Function<VolumeDriver, ClientInterceptor> fault,
      Set<String> rules,
      Set<String> ambiguous) {

    Broken(String description, Function<VolumeDriver, ClientInterceptor> fault, Set<String> rules) {
      this(description, fault, rules, Set.of());
    }

    Broken(String description, ClientInterceptor fault, String... rules) {
      this(description, good -> fault, Set.of(rules));
    }

    Broken withAmbiguous(String... names) {
      return new Broken(description, fault, rules, Set.of(names));
    }

    @Override
    public String toString() {
      return description;
    }
  }

  @ParameterizedTest
  @MethodSource("drivers")
  void theRulesThatADriverBreaksFindIt(Broken driver) {
    try (var good = new VolumeDriver()) {
      var channel = ClientInterceptors.intercept(good.fake.channel(), driver.fault.apply(good));
      var conformance = good.conformance(channel).secrets(SECRETS);
      List<RuleResult> results =
          DriverConformance.rules().stream()
              .filter(rule -> ALL_RULES || driver.rules.contains(rule.name()))
              .map(conformance::check)
              .toList();

      Map<String, Verdict> verdicts =
          results.stream()
              .filter(Verdicts::failsOrWarns)
              .collect(Collectors.toMap(RuleResult::rule, RuleResult::verdict));
      assertThat(verdicts)
          .as("%s", results.stream().filter(result -> result.verdict() != Verdict.PASS).toList())
          .containsExactlyInAnyOrderEntriesOf(expectedVerdicts(driver));
      assertThat(results.toString()).doesNotContain(SECRETS.get("password"));
    }
  }

  /** A required rule fails the user's build, and an optional rule only warns. */
  private static Map<String, Verdict> expectedVerdicts(Broken driver) {
    return Maps.toMap(
        driver.rules,
        rule ->
            Rules.named(rule).isRequired() && !driver.ambiguous.contains(rule)
                ? Verdict.FAIL
                : Verdict.WARN);
  }

  @Test
  void eachRuleIsBrokenBySomeDriver() {
    assertThat(drivers().flatMap(driver -> driver.rules.stream()).collect(Collectors.toSet()))
        .containsExactlyInAnyOrderElementsOf(
            DriverConformance.rules().stream().map(Rule::name).toList());
  }

  static Stream<Broken> drivers() {
    var drivers = new ArrayList<Broken>();
    addIdentity(drivers);
    addGet(drivers);
    addNode(drivers);
    addPages(drivers);
    for (HealthCall call : HealthCall.values()) {
      addBadReports(drivers, call);
    }
    addOddReasons(drivers);
    addMissedFaults(drivers);
    addMissedRecoveries(drivers);
    addChangingModes(drivers);
    addMisreportedHealthyVolumes(drivers);
    addSecretsAndErrors(drivers);
    addMissingPaths(drivers);
    addLargePages(drivers);
    addUnderstatedStories(drivers);
    return drivers.stream();
  }

  private static void addMissingPaths(List<Broken> drivers) {
    String rule = "NodeGetVolumeHealth needs no paths";
    drivers.add(
        new Broken(
            "a false fault without paths",
            falseFaultWithoutPublishPath(/* hasStagingPath= */ false),
            rule));
    drivers.add(
        new Broken(
            "a false fault with only a staging path",
            falseFaultWithoutPublishPath(/* hasStagingPath= */ true),
            rule));
    drivers.add(
        new Broken(
            "the node rejects a staging path alone",
            Lie.about(
                NODE_GET_VOLUME_HEALTH,
                (request, good) ->
                    request.getVolumePublishPath().isEmpty()
                            && !request.getStagingTargetPath().isEmpty()
                        ? fail(Status.INVALID_ARGUMENT)
                        : good.apply(request)),
            rule));
  }

  private static ClientInterceptor falseFaultWithoutPublishPath(boolean hasStagingPath) {
    return Lie.about(
        NODE_GET_VOLUME_HEALTH,
        (request, good) -> {
          var response = good.apply(request).toBuilder();
          if (request.getVolumePublishPath().isEmpty()
              && request.getStagingTargetPath().isEmpty() != hasStagingPath) {
            response
                .getVolumeHealthBuilder()
                .addHealthStatuses(entry(VolumeHealthErrorType.INACCESSIBLE, "StatFailed", ""));
          }
          return response.build();
        });
  }

  private static void addLargePages(List<Broken> drivers) {
    String rule = "ControllerListVolumeHealth lists the same volumes with any max_entries";
    drivers.add(
        new Broken(
            "the sidecar's page size is rejected",
            Lie.about(
                LIST_VOLUME_HEALTH,
                (request, good) ->
                    request.getMaxEntries() > 999
                        ? fail(Status.INVALID_ARGUMENT)
                        : good.apply(request)),
            rule));
    drivers.add(
        new Broken(
            "the sidecar's page size gives an empty list",
            Lie.about(
                LIST_VOLUME_HEALTH,
                (request, good) ->
                    request.getMaxEntries() == 1000 ? page("") : good.apply(request)),
            rule));
  }

  /** {@link StoriesTest} has the other ways to fail these rules. */
  private static void addUnderstatedStories(List<Broken> drivers) {
    for (HealthCall call : HealthCall.values()) {
      int degraded =
          call == HealthCall.STORAGE
              ? StorageHealthErrorType.STORAGE_DEGRADED_VALUE
              : VolumeHealthErrorType.DEGRADED_VALUE;
      drivers.add(
          new Broken(
              call + " calls every fault degraded",
              reportingEach(
                  call, entry -> List.of(entry.toBuilder().setStatusValue(degraded).build())),
              rulesOf(call, storyRuleOf(call))));
    }
  }

  private static void addIdentity(List<Broken> drivers) {
    drivers.add(
        new Broken(
            "a name with a dot at the end",
            Lie.changing(GET_PLUGIN_INFO, info -> info.toBuilder().setName("example.com.").build()),
            "GetPluginInfo answers with a domain name"));
    drivers.add(
        new Broken(
            "a list without Get",
            withoutCapability(ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH),
            "ControllerListVolumeHealth is offered only together with ControllerGetVolumeHealth"));
    drivers.add(
        new Broken(
            "a list that is not offered",
            withoutCapability(ControllerServiceCapability.RPC.Type.LIST_VOLUME_HEALTH),
            "Health calls are implemented if and only if they are offered"));
  }

  private static ClientInterceptor withoutCapability(ControllerServiceCapability.RPC.Type type) {
    return Lie.changing(
        CONTROLLER_GET_CAPABILITIES,
        answer -> {
          var changed = answer.toBuilder().clearCapabilities();
          answer.getCapabilitiesList().stream()
              .filter(capability -> capability.getRpc().getType() != type)
              .forEach(changed::addCapabilities);
          return changed.build();
        });
  }

  // The calls about one volume

  private static void addGet(List<Broken> drivers) {
    drivers.add(
        new Broken(
            "Get without volume_health",
            Lie.changing(
                GET_VOLUME_HEALTH,
                answer -> ControllerGetVolumeHealthResponse.newBuilder().build()),
            "ControllerGetVolumeHealth answers about the volume asked for"));
    drivers.add(
        new Broken(
            "Get takes unknown volumes for healthy",
            Lie.insteadOf(
                Status.Code.NOT_FOUND,
                GET_VOLUME_HEALTH,
                request ->
                    ControllerGetVolumeHealthResponse.newBuilder()
                        .setVolumeHealth(healthy(request.getVolumeId()))
                        .build()),
            "ControllerGetVolumeHealth fails with NOT_FOUND for an unknown volume"));
    drivers.add(
        new Broken(
            "Get looks for a volume without an id",
            Lie.insteadOf(
                Status.Code.INVALID_ARGUMENT, GET_VOLUME_HEALTH, request -> fail(Status.NOT_FOUND)),
            "ControllerGetVolumeHealth fails with INVALID_ARGUMENT without a volume_id"));
  }

  private static VolumeHealth healthy(String volumeId) {
    return health(volumeId);
  }

  private static <T> T fail(Status status) {
    throw status.withDescription("broken").asRuntimeException();
  }

  private static void addNode(List<Broken> drivers) {
    drivers.add(
        new Broken(
            "the node answers about another volume",
            reporting(HealthCall.NODE, reported -> reported.toBuilder().setVolumeId("x").build()),
            "NodeGetVolumeHealth answers about the volume asked for"));
    drivers.add(
        new Broken(
            "the node takes unknown volumes for healthy",
            Lie.insteadOf(
                Status.Code.NOT_FOUND,
                NODE_GET_VOLUME_HEALTH,
                request ->
                    NodeGetVolumeHealthResponse.newBuilder()
                        .setVolumeHealth(healthy(request.getVolumeId()))
                        .build()),
            "NodeGetVolumeHealth fails with NOT_FOUND for an unknown volume"));
    drivers.add(
        new Broken(
            "the node never says INVALID_ARGUMENT",
            Lie.insteadOf(
                Status.Code.INVALID_ARGUMENT,
                NODE_GET_VOLUME_HEALTH,
                request -> fail(Status.NOT_FOUND)),
            "NodeGetVolumeHealth fails with INVALID_ARGUMENT without a volume_id",
            "NodeGetVolumeHealth fails with INVALID_ARGUMENT for a relative path"));
    drivers.add(
        new Broken(
            "the node wants a path of 1 to 127 bytes",
            Lie.about(
                NODE_GET_VOLUME_HEALTH,
                (request, good) -> {
                  var answer = good.apply(request);
                  int length = request.getVolumePublishPath().length();
                  return length > 0 && length < 128 ? answer : fail(Status.INVALID_ARGUMENT);
                }),
            "NodeGetVolumeHealth needs no paths",
            "NodeGetVolumeHealth accepts a path of 128 bytes"));
    drivers.add(
        new Broken(
            "a path of 128 bytes crashes the node",
            Lie.about(
                NODE_GET_VOLUME_HEALTH,
                (request, good) ->
                    request.getVolumePublishPath().length() == 128
                        ? fail(Status.INTERNAL)
                        : good.apply(request)),
            "NodeGetVolumeHealth accepts a path of 128 bytes"));
  }

  // The pages of a list

  private static void addPages(List<Broken> drivers) {
    drivers.add(
        new Broken(
            "a token past the end of the list crashes it",
            Lie.about(
                LIST_VOLUME_HEALTH,
                (request, good) -> {
                  var page = good.apply(request);
                  return request.getStartingToken().isEmpty() || page.getEntriesCount() > 0
                      ? page
                      : fail(Status.UNAVAILABLE);
                }),
            ListRules.OLD_TOKEN.name()));
    drivers.add(
        new Broken(
            "tokens go round",
            Lie.about(
                LIST_VOLUME_HEALTH,
                (request, good) ->
                    good
                        .apply(
                            request.getStartingToken().equals("again")
                                ? request.toBuilder().clearStartingToken().build()
                                : request)
                        .toBuilder()
                        .setNextToken("again")
                        .build()),
            "ControllerListVolumeHealth ends with an empty next_token"));
    drivers.add(
        new Broken(
            "max_entries is ignored",
            Lie.about(
                LIST_VOLUME_HEALTH,
                (request, good) ->
                    good.apply(
                        request.getMaxEntries() > 0
                            ? request.toBuilder().setMaxEntries(0).build()
                            : request)),
            "ControllerListVolumeHealth has at most max_entries on a page"));
    drivers.add(
        new Broken(
                "without max_entries there is only one page",
                Lie.about(
                    LIST_VOLUME_HEALTH,
                    (request, good) ->
                        request.getMaxEntries() == 0
                            ? good.apply(request.toBuilder().setMaxEntries(1).build()).toBuilder()
                                .clearNextToken()
                                .build()
                            : good.apply(request)),
                "ControllerListVolumeHealth lists the same volumes with any max_entries",
                "ControllerListVolumeHealth " + KEEPS_VOLUMES_APART,
                "ControllerListVolumeHealth " + SURVIVES_AN_OUTAGE)
            .withAmbiguous(
                "ControllerListVolumeHealth " + KEEPS_VOLUMES_APART,
                "ControllerListVolumeHealth " + SURVIVES_AN_OUTAGE));
    drivers.add(
        new Broken(
            "long tokens",
            Lie.about(
                LIST_VOLUME_HEALTH,
                (request, good) -> {
                  String token = request.getStartingToken().replace("~", "");
                  var page = good.apply(request.toBuilder().setStartingToken(token).build());
                  String next = page.getNextToken();
                  return page.toBuilder()
                      .setNextToken(next.isEmpty() ? "" : next + "~".repeat(128))
                      .build();
                }),
            "ControllerListVolumeHealth has tokens of at most 128 bytes"));
    drivers.add(
        new Broken(
            "an unknown token gives an empty page",
            Lie.insteadOf(
                Status.Code.ABORTED, LIST_VOLUME_HEALTH, request -> page(/* nextToken= */ "")),
            "ControllerListVolumeHealth fails with ABORTED for an unknown starting_token"));
    drivers.add(
        new Broken(
            "negative max_entries give an empty page",
            Lie.insteadOf(
                Status.Code.INVALID_ARGUMENT,
                LIST_VOLUME_HEALTH,
                request -> page(/* nextToken= */ "")),
            "ControllerListVolumeHealth fails with INVALID_ARGUMENT for negative max_entries"));
    drivers.add(
        new Broken(
            "an entry without a volume",
            Lie.about(
                LIST_VOLUME_HEALTH,
                (request, good) ->
                    request.getMaxEntries() == 0
                        ? good.apply(request).toBuilder()
                            .addEntries(healthy(/* volumeId= */ ""))
                            .build()
                        : good.apply(request)),
            "ControllerListVolumeHealth sets the volume_id of each entry"));
  }

  // What a call reports

  private static void addBadReports(List<Broken> drivers, HealthCall call) {
    drivers.add(new Broken(call + " fails", failing(call), call + " answers"));

    drivers.add(
        new Broken(
            call + " reports a condition twice",
            reportingEach(call, entry -> List.of(entry, entry.toBuilder().setMessage("2").build())),
            call + " reports conditions that Kubernetes can store"));
    drivers.add(
        new Broken(
            call + " reports a long message",
            reportingEach(
                call, entry -> List.of(entry.toBuilder().setMessage(TEXT_OF_130_BYTES).build())),
            call + " reports reasons and messages of at most 128 bytes"));
    var messages = new AtomicInteger();
    drivers.add(
        new Broken(
            call + " reports another message each time",
            reportingEach(
                call,
                entry ->
                    List.of(
                        entry.toBuilder()
                            .setMessage("node " + messages.getAndIncrement())
                            .build())),
            call + " reports the same as long as nothing changes"));
  }

  private static void addOddReasons(List<Broken> drivers) {
    Function<VolumeHealthEntry, List<VolumeHealthEntry>> snakeCase =
        entry -> List.of(entry.toBuilder().setReason("path_lost").build());
    for (HealthCall call : List.of(HealthCall.GET, HealthCall.LIST)) {
      drivers.add(
          new Broken(
              call + " reports another reason",
              reportingEach(call, snakeCase),
              call + " reports reasons in CamelCase",
              "ControllerListVolumeHealth reports the same as ControllerGetVolumeHealth"));
    }
    for (HealthCall call : List.of(HealthCall.NODE, HealthCall.STORAGE)) {
      drivers.add(
          new Broken(
              call + " reports an odd reason",
              reportingEach(call, snakeCase),
              call + " reports reasons in CamelCase"));
    }
  }

  private static void addMissedFaults(List<Broken> drivers) {
    String fault = "reports a fault";
    for (HealthCall call : List.of(HealthCall.GET, HealthCall.LIST)) {
      drivers.add(
          new Broken(
              call + " reports nothing",
              reportingNothing(call),
              rulesOf(
                  call,
                  fault,
                  storyRuleOf(call),
                  REPORTS_AN_EARLIER_FAULT,
                  FOLLOWS_CHANGES,
                  KEEPS_VOLUMES_APART,
                  SURVIVES_AN_OUTAGE,
                  CATCHES_UP)));
    }
    drivers.add(
        new Broken(
            "NodeGetStorageHealth reports nothing",
            reportingNothing(HealthCall.STORAGE),
            rulesOf(
                HealthCall.STORAGE,
                fault,
                storyRuleOf(HealthCall.STORAGE),
                REPORTS_AN_EARLIER_FAULT,
                FOLLOWS_CHANGES,
                SURVIVES_AN_OUTAGE,
                CATCHES_UP)));
    drivers.add(
        new Broken(
            "NodeGetVolumeHealth takes its first poll as the baseline",
            reportingNothingUntilOnceHealthy(HealthCall.NODE),
            rulesOf(HealthCall.NODE, REPORTS_AN_EARLIER_FAULT)));
  }

  private static void addMissedRecoveries(List<Broken> drivers) {
    String recovery = "reports no conditions after a recovery";
    for (HealthCall call : List.of(HealthCall.GET, HealthCall.NODE)) {
      var rules =
          new ArrayList<>(
              List.of(
                  recovery, FOLLOWS_CHANGES, KEEPS_VOLUMES_APART, SURVIVES_AN_OUTAGE, CATCHES_UP));
      if (call == HealthCall.NODE) {
        rules.add(storyRuleOf(call)); // A cut data path is restored, unlike a deleted volume.
      }
      drivers.add(
          new Broken(
                  call + " does not forget",
                  keepingFaults(call),
                  rulesOf(call, rules.toArray(String[]::new)))
              // Only the node's rule is ambiguous: for Get, the list shows the true health.
              .withAmbiguous("NodeGetVolumeHealth " + KEEPS_VOLUMES_APART));
    }
    // The storage stays faulty, so its later rules are inconclusive.
    drivers.add(
        new Broken(
            "NodeGetStorageHealth does not forget",
            keepingFaults(HealthCall.STORAGE),
            rulesOf(HealthCall.STORAGE, recovery)));
  }

  private static String storyRuleOf(HealthCall call) {
    return switch (call) {
      case GET, LIST -> Rules.SHOWS_A_DELETION;
      case NODE -> "reports INACCESSIBLE while the node's data path is cut";
      case STORAGE -> "reports STORAGE_UNREACHABLE while the node's data path is cut";
    };
  }

  private static String[] rulesOf(HealthCall call, String... rules) {
    return Stream.of(rules).map(rule -> call + " " + rule).toArray(String[]::new);
  }

  private static ClientInterceptor reportingNothing(HealthCall call) {
    return reporting(call, reported -> healthy(reported.getVolumeId()));
  }

  private static ClientInterceptor reportingNothingUntilOnceHealthy(HealthCall call) {
    var wasHealthy = new AtomicBoolean();
    return reporting(
        call,
        reported -> {
          if (reported.getHealthStatusesCount() == 0) {
            wasHealthy.set(true);
          }
          return wasHealthy.get() ? reported : healthy(reported.getVolumeId());
        });
  }

  private static ClientInterceptor keepingFaults(HealthCall call) {
    var lastFaults = new HashMap<String, VolumeHealth>();
    return reporting(
        call,
        reported -> {
          if (reported.getHealthStatusesCount() > 0) {
            lastFaults.put(reported.getVolumeId(), reported);
          }
          return lastFaults.getOrDefault(reported.getVolumeId(), reported);
        });
  }

  private static ClientInterceptor failing(HealthCall call) {
    return switch (call) {
      case GET -> failing(GET_VOLUME_HEALTH);
      case LIST -> failing(LIST_VOLUME_HEALTH);
      case NODE -> // Only for the path of a published volume, since others have their own rules.
          Lie.about(
              NODE_GET_VOLUME_HEALTH,
              (request, good) ->
                  request.getVolumePublishPath().endsWith("/target")
                      ? fail(Status.INTERNAL)
                      : good.apply(request));
      case STORAGE -> failing(NODE_GET_STORAGE_HEALTH);
    };
  }

  /** Fails where the good driver does not. */
  private static <Q, R> ClientInterceptor failing(MethodDescriptor<Q, R> method) {
    return Lie.changing(method, answer -> fail(Status.INTERNAL));
  }

  /** Replaces each entry that a call reports with a list of entries. */
  private static ClientInterceptor reportingEach(
      HealthCall call, Function<VolumeHealthEntry, List<VolumeHealthEntry>> change) {
    return reporting(
        call,
        reported -> {
          var changed = reported.toBuilder().clearHealthStatuses();
          reported
              .getHealthStatusesList()
              .forEach(entry -> changed.addAllHealthStatuses(change.apply(entry)));
          return changed.build();
        });
  }

  /** Changes what a call reports. The health of storage is like that of a volume without an id. */
  private static ClientInterceptor reporting(HealthCall call, UnaryOperator<VolumeHealth> change) {
    return switch (call) {
      case GET ->
          Lie.changing(
              GET_VOLUME_HEALTH,
              answer ->
                  answer.toBuilder()
                      .setVolumeHealth(change.apply(answer.getVolumeHealth()))
                      .build());
      case NODE ->
          Lie.changing(
              NODE_GET_VOLUME_HEALTH,
              answer ->
                  answer.toBuilder()
                      .setVolumeHealth(change.apply(answer.getVolumeHealth()))
                      .build());
      case LIST ->
          Lie.changing(
              LIST_VOLUME_HEALTH,
              answer ->
                  answer.toBuilder()
                      .clearEntries()
                      .addAllEntries(answer.getEntriesList().stream().map(change).toList())
                      .build());
      case STORAGE ->
          Lie.changing(
              NODE_GET_STORAGE_HEALTH, answer -> toStorage(change.apply(toVolume(answer))));
    };
  }

  private static VolumeHealth toVolume(NodeGetStorageHealthResponse storage) {
    return health(
        /* volumeId= */ "",
        storage.getBackendHealthList().stream()
            .map(backend ->
                entry(backend.getStatusValue(), backend.getReason(), backend.getMessage()))
            .toArray(VolumeHealthEntry[]::new));
  }

  private static NodeGetStorageHealthResponse toStorage(VolumeHealth volume) {
    var storage = NodeGetStorageHealthResponse.newBuilder();
    for (VolumeHealthEntry entry : volume.getHealthStatusesList()) {
      storage
          .addBackendHealthBuilder()
          .setStatusValue(entry.getStatusValue())
          .setReason(entry.getReason())
          .setMessage(entry.getMessage());
    }
    return storage.build();
  }

  // The modes that a storage condition is limited to

  private static void addChangingModes(List<Broken> drivers) {
    String sameReportRule = "NodeGetStorageHealth reports the same as long as nothing changes";
    VolumeCapability mounted = VolumeDriver.mountCapability(Mode.SINGLE_NODE_WRITER);
    VolumeCapability block = mounted.toBuilder().setBlock(BlockVolume.getDefaultInstance()).build();
    drivers.add(
        new Broken(
            "the access mode changes",
            alternating(mounted, VolumeDriver.mountCapability(Mode.MULTI_NODE_MULTI_WRITER)),
            sameReportRule));
    drivers.add(new Broken("the volume mode changes", alternating(mounted, block), sameReportRule));
  }

  private static ClientInterceptor alternating(VolumeCapability one, VolumeCapability other) {
    var calls = new AtomicInteger();
    return Lie.changing(
        NODE_GET_STORAGE_HEALTH,
        answer -> {
          VolumeCapability capability = calls.getAndIncrement() % 2 == 0 ? one : other;
          var changed = answer.toBuilder();
          changed
              .getBackendHealthBuilderList()
              .forEach(backend -> backend.setVolumeCapability(capability));
          return changed.build();
        });
  }

  private static void addMisreportedHealthyVolumes(List<Broken> drivers) {
    drivers.add(
        new Broken(
            "Get has a condition for health",
            reporting(
                HealthCall.GET,
                reported ->
                    reported.getHealthStatusesCount() > 0
                        ? reported
                        : reported.toBuilder()
                            .addHealthStatuses(entry(VolumeHealthErrorType.DEGRADED, "AllGood", ""))
                            .build()),
            "ControllerGetVolumeHealth reports no conditions of a healthy volume",
            "ControllerGetVolumeHealth reports no conditions after a recovery"));
    drivers.add(
        new Broken(
            "the node has a condition for health",
            reporting(
                HealthCall.NODE,
                reported ->
                    reported.getHealthStatusesCount() > 0
                        ? reported
                        : reported.toBuilder()
                            .addHealthStatuses(entry(VolumeHealthErrorType.DEGRADED, "AllGood", ""))
                            .build()),
            "NodeGetVolumeHealth reports no conditions of a healthy volume",
            "NodeGetVolumeHealth reports no conditions after a recovery"));
    drivers.add(
        new Broken(
            "healthy volumes are listed",
            good -> {
              good.fake.listHealthy(true);
              // The setting alone is the bug.
              return reporting(HealthCall.LIST, reported -> reported);
            },
            Set.of("ControllerListVolumeHealth leaves out healthy volumes")));
    drivers.add(
        new Broken(
            "all volumes are listed with a condition",
            good -> {
              good.fake.listHealthy(true);
              return reporting(
                  HealthCall.LIST,
                  reported ->
                      health(
                          reported.getVolumeId(),
                          entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", "")));
            },
            Set.of(
                "ControllerListVolumeHealth reports no conditions of a healthy volume",
                "ControllerListVolumeHealth reports no conditions after a recovery",
                "ControllerListVolumeHealth leaves out healthy volumes")));
  }

  private static void addSecretsAndErrors(List<Broken> drivers) {
    String secretsRule = "Health calls do not repeat secrets";
    drivers.add(
        new Broken(
            "a secret in a message",
            Lie.about(
                NODE_GET_STORAGE_HEALTH,
                (request, good) -> {
                  var answer = good.apply(request).toBuilder();
                  answer
                      .getBackendHealthBuilderList()
                      .forEach(backend -> backend.setMessage("with " + request.getSecretsMap()));
                  return answer.build();
                }),
            secretsRule));
    drivers.add(
        new Broken(
            "a secret in an error",
            Lie.insteadOf(
                Status.Code.INVALID_ARGUMENT,
                LIST_VOLUME_HEALTH,
                request -> {
                  throw Status.INVALID_ARGUMENT
                      .withDescription("password " + request.getSecretsMap().get("password"))
                      .asRuntimeException();
                }),
            secretsRule));
    String errorsRule = "Health calls fail with a description and without details";
    drivers.add(
        new Broken(
            "an error without a description",
            Lie.insteadOf(
                Status.Code.NOT_FOUND,
                NODE_GET_VOLUME_HEALTH,
                request -> {
                  throw Status.NOT_FOUND.asRuntimeException();
                }),
            errorsRule));
    var details = new Metadata();
    details.put(
        Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER),
        "details".getBytes(UTF_8));
    drivers.add(
        new Broken(
            "an error with details",
            Lie.insteadOf(
                Status.Code.NOT_FOUND,
                GET_VOLUME_HEALTH,
                request -> {
                  throw Status.NOT_FOUND.withDescription("unknown").asRuntimeException(details);
                }),
            errorsRule));
  }
}
