package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.VOLUMES;
import static java.net.HttpURLConnection.HTTP_CREATED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Splitter;
import com.google.common.collect.Lists;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.apiserver.http.Reply;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * A {@link FakeMonitor} stores the same health and heartbeats as controllers that observe all
 * objects in each poll, whatever a test changes between the polls.
 */
class PollScopeTest {
  private static final int HISTORIES = 10;
  private static final int STEPS = 150;
  private static final int SLOTS = 5;

  private static final List<String> DRIVERS = List.of("disks", "shares");
  private static final VolumeHealthCondition SLOW = new VolumeHealthCondition(DEGRADED, "Slow", "");
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", "");
  private static final VolumeHealthReport NODE_LOST =
      VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "NodeLost", ""));
  private static final List<VolumeHealthReport> REPORTS =
      List.of(
          VolumeHealthReport.HEALTHY,
          VolumeHealthReport.UNKNOWN,
          VolumeHealthReport.of(SLOW),
          VolumeHealthReport.of(OFFLINE),
          VolumeHealthReport.of(OFFLINE.with("Offline", "another message")),
          VolumeHealthReport.of(OFFLINE).plus(VolumeHealthReport.UNKNOWN));

  @Test
  void leavingOutSettledVolumesChangesNothing() {
    KubernetesVersion[] versions = KubernetesVersion.values();
    for (int seed = 0; seed < HISTORIES; seed++) {
      try (var simulation = new PollSimulation(versions[seed % versions.length], seed)) {
        simulation.play();
      }
    }
  }

  @Test
  void aFaultThatAnInterruptedPollHasNotStoredIsStoredByTheNext() {
    try (var server = InMemoryApiServer.start()) {
      List<String> claims = List.of("a", "b", "c", "d", "e");
      claims.forEach(claim -> server.boundClaim("shop", claim, "disks", "vol-" + claim));
      var monitor = new FakeMonitor(server, new FakeNodes(server));

      Thread.currentThread().interrupt();
      claims.forEach(claim -> monitor.report("shop", claim, INACCESSIBLE, "Offline"));
      assertThat(Thread.interrupted()).isTrue();
      server.exclusively(monitor::poll);

      for (String claim : claims) {
        assertThat(server.claim("shop", claim).health().conditions()).containsExactly(OFFLINE);
      }
    }
  }

  /** Makes the same random changes on two servers, of which one has a {@link FakeMonitor}. */
  private static final class PollSimulation implements AutoCloseable {
    private final ManualClock clock = new ManualClock(Instant.parse("2027-01-01T00:00:00Z"));
    private final InMemoryApiServer actual;
    private final InMemoryApiServer expected;
    private final FakeNodes nodes;
    private final FakeMonitor monitor;
    private final Map<String, Optional<VolumeHealthReport>> responses = new HashMap<>();
    private final RemovedFaults removed = new RemovedFaults();
    private final int seed;
    private final Random random;

    PollSimulation(KubernetesVersion version, int seed) {
      this.seed = seed;
      random = new Random(seed);
      actual = InMemoryApiServer.start(clock, version);
      expected = InMemoryApiServer.start(clock, version);
      nodes = new FakeNodes(actual);
      monitor = new FakeMonitor(actual, nodes);
    }

    void play() {
      for (int slot = 0; slot < SLOTS; slot++) {
        repair(slot);
      }
      for (int step = 0; step < STEPS; step++) {
        // No multiple of this is a time limit, where the monitor's microseconds would matter.
        clock.advance(Duration.ofSeconds(7));
        boolean hasPolled = change(random.nextInt(SLOTS));
        if (!hasPolled) {
          actual.exclusively(monitor::poll);
        }
        pollAllObjects();
        assertThat(stateOf(actual)).as("seed %s, step %s", seed, step).isEqualTo(stateOf(expected));
      }
    }

    /** Makes one change, and returns whether that has made the monitor poll. */
    private boolean change(int slot) {
      String claim = "data-" + slot;
      String volume = "pv-" + slot;
      int other = random.nextInt(SLOTS);
      switch (random.nextInt(20)) {
        case 0, 1, 2, 3 -> {
          return respond(claim, Optional.of(pick(REPORTS)));
        }
        case 4 -> {
          return respond(claim, Optional.empty());
        }
        case 5 -> onBoth(server -> server.delete(CLAIMS, "shop", claim));
        case 6 -> onBoth(server -> server.delete(VOLUMES, "", volume));
        case 7 -> replaceClaim(slot, other, pick(List.of("Bound", "Pending")));
        case 8 -> replaceVolume(slot, other, pick(DRIVERS), slot, "Bound");
        case 9 -> replaceVolume(slot, slot, "disks", other, pick(List.of("Bound", "Released")));
        case 10 -> replaceVolume(slot, slot, pick(List.of("shares", "")), slot, "Bound");
        case 11 -> overwriteHealth(claim);
        case 12 -> {
          boolean isEnabled = random.nextBoolean();
          onBoth(server -> server.setVolumeHealthEnabled(isEnabled));
        }
        case 13 -> nodes.lose("node-" + random.nextInt(3 * SLOTS));
        case 14, 15, 16, 17 -> repair(slot);
        default -> {}
      }
      return false;
    }

    private <T> T pick(List<T> values) {
      return values.get(random.nextInt(values.size()));
    }

    private void onBoth(Consumer<InMemoryApiServer> change) {
      change.accept(actual);
      change.accept(expected);
    }

    private boolean respond(String name, Optional<VolumeHealthReport> response) {
      Optional<Claim> claim = actual.get(CLAIMS, "shop", name).map(Claim::parse);
      if (claim.isEmpty() || !claim.get().isBound()) {
        return false;
      }
      responses.put(claim.get().volumeName(), response);
      try {
        response.ifPresentOrElse(
            report -> monitor.report("shop", name, report), () -> monitor.failCalls("shop", name));
      } catch (IllegalStateException e) {
        // The simulation breaks bindings on purpose. The monitor has polled all the same.
        assertThat(e).hasMessageStartingWith("the monitor cannot store");
      }
      return true;
    }

    private void overwriteHealth(String claim) {
      if (actual.get(CLAIMS, "shop", claim).isPresent() && actual.isVolumeHealthEnabled()) {
        var conditions = pick(REPORTS).faults().toArray(VolumeHealthCondition[]::new);
        onBoth(server -> server.setHealth("shop", claim, clock.instant(), conditions));
      }
    }

    private void repair(int slot) {
      replaceClaim(slot, slot, "Bound");
      replaceVolume(slot, slot, "disks", slot, "Bound");
    }

    private static VolumeObjects objectsOf(int slot) {
      return new VolumeObjects("shop", "data-" + slot, "uid-" + slot);
    }

    private void replaceClaim(int slot, int volume, String phase) {
      ObjectNode claim = objectsOf(slot).claim("pv-" + volume, phase, VolumeHealthStatus.ABSENT);
      onBoth(server -> server.delete(CLAIMS, "shop", "data-" + slot));
      onBoth(server -> server.create(claim.toString()));
    }

    private void replaceVolume(int slot, int claim, String driver, int handle, String phase) {
      String id = driver.isEmpty() ? "" : "vol-" + handle;
      ObjectNode volume = objectsOf(claim).volume("pv-" + slot, driver, id, phase);
      FakeNodes.pin(volume, "node-" + slot);
      onBoth(server -> server.delete(VOLUMES, "", "pv-" + slot));
      onBoth(server -> server.create(volume.toString()));
    }

    private void pollAllObjects() {
      for (ObjectNode volume : expected.storedObjects(VOLUMES)) {
        if (nodes.isOnALostNode(volume)) {
          responses.put(PersistentVolume.fromTree(volume).name(), Optional.of(NODE_LOST));
        }
      }
      for (String driver : DRIVERS) {
        boolean hasVolume = volumesOf(expected).stream().anyMatch(v -> v.driver().equals(driver));
        if (hasVolume) {
          runController(driver);
          runController(driver); // Its heartbeat covers what the first run has written.
        }
      }
    }

    private Optional<VolumeHealthReport> responseFor(String volume) {
      return responses.getOrDefault(volume, Optional.of(VolumeHealthReport.HEALTHY));
    }

    private void runController(String driver) {
      var reports = new HashMap<String, VolumeHealthReport>();
      for (PersistentVolume volume : volumesOf(expected)) {
        if (volume.driver().equals(driver)) {
          responseFor(volume.name())
              .ifPresent(report -> reports.put(volume.volumeHandle(), report));
        }
      }
      var controller =
          ClaimHealthController.builder(driver)
              .eventHistory(false)
              .rateLimit(Double.POSITIVE_INFINITY, /* burst= */ 1)
              .heartbeat(FakeCluster.MONITOR_NAMESPACE, Duration.ofMinutes(1))
              .build();
      Instant now = clock.instant();
      List<Claim> claims = claimsOf(expected);
      claims.forEach(claim -> removed.record(claim, responseFor(claim.volumeName())));
      controller.observeAll(Lists.transform(claims, removed::beforeRemoval), volumesOf(expected));
      controller.report(reports, now);
      claims.forEach(controller::observe);
      controller.confirm(reports::containsKey, now, now);
      controller.sendDue(this::send, () -> now);
    }

    private ApiAnswer send(ControllerRequest request) {
      if (request.path().contains("/events")) {
        return new ApiAnswer(HTTP_CREATED, Map.of(), request.body());
      }
      Reply.Answer answer =
          expected.sendDirectly(
              request.method(), request.path(), request.contentType(), request.body());
      return new ApiAnswer(answer.code(), Map.of(), answer.text());
    }

    /** Returns what a reader sees, apart from resourceVersions and fractions of seconds. */
    private List<String> stateOf(InMemoryApiServer server) {
      var state = new ArrayList<String>();
      var heartbeats = new ArrayList<Heartbeat>();
      for (ObjectNode lease : server.storedObjects("leases")) {
        heartbeats.addAll(Heartbeat.parseList(lease.toString()));
        JsonNode annotations = lease.at("/metadata/annotations");
        for (String key : List.of("driver", "last-contact", "contact-restored", "unchecked")) {
          String value = annotations.path("csihealth.github.io/" + key).asText();
          state.add(key + " " + new TreeSet<>(Splitter.on(' ').splitToList(value)));
        }
        state.add("exceptions " + annotations.get("csihealth.github.io/claims-except").hashCode());
      }
      Set<String> trusted = Set.of(FakeCluster.MONITOR_NAMESPACE);
      for (Claim claim : claimsOf(server)) {
        state.add(claim.name() + " " + claim.place() + " " + claim.health().toJson());
        for (PersistentVolume volume : volumesOf(server)) {
          Freshness freshness = Freshness.of(claim, volume, heartbeats, trusted, clock.instant());
          state.add(volume.name() + " " + freshness);
        }
      }
      return state;
    }

    private static List<Claim> claimsOf(InMemoryApiServer server) {
      return server.storedObjects(CLAIMS).stream().map(Claim::fromTree).toList();
    }

    private static List<PersistentVolume> volumesOf(InMemoryApiServer server) {
      return server.storedObjects(VOLUMES).stream().map(PersistentVolume::fromTree).toList();
    }

    @Override
    public void close() {
      onBoth(InMemoryApiServer::close);
    }
  }
}
