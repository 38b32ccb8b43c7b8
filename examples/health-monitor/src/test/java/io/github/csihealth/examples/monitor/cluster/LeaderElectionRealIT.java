package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static io.github.csihealth.testkit.driver.FakeDriver.page;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.examples.monitor.cluster.ApiProxy.Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Replicas of the monitor, whose drivers report something else at each poll, so that the leader
 * always writes. Each test ends the leader. Then another one leads, also in the next test.
 */
@OnRealCluster
@Order(1)
class LeaderElectionRealIT {

  private static final long LEASE = SECONDS.toNanos(6);
  private static final long RENEW_DEADLINE = SECONDS.toNanos(4);

  /**
   * How often a standby may read a Lease before it takes it. Reads are at least a second apart, so
   * seven outlast the Lease, and a busy machine makes fewer. The rest allow for a slow last
   * renewal.
   */
  private static final int MAX_READS_OF_A_LEASE = 12;

  private static final int LEASE_LOST = 11;

  /** One for each test, and one that is left. */
  private static final int REPLICAS = 5;

  private final RealCluster cluster = RealCluster.shared();
  private final String namespace = cluster.newNamespace();
  private final AtomicInteger changes = new AtomicInteger();
  private final List<Replica> replicas = new ArrayList<>();
  private Replica leader;

  @BeforeAll
  void start() throws Exception {
    for (int i = 0; i < REPLICAS; i++) {
      replicas.add(startReplica());
    }
    for (Replica each : replicas) {
      each.until("it sees the lease", () -> !each.api.requests(Request::isOfLease).isEmpty());
    }
    replicas.get(0).bindTo("data", "vol-1");
    leader = nextLeader();
  }

  private Replica startReplica() throws IOException {
    var replica = new Replica(cluster, namespace);
    reportChanges(replica);
    return replica.start(
        "--leader-election",
        "--leader-election-namespace=" + RealCluster.DEPLOYED,
        "--leader-election-lease-duration=6s",
        "--leader-election-renew-deadline=4s",
        "--leader-election-retry-period=1s");
  }

  private void reportChanges(Replica replica) {
    replica.driver.answer(
        LIST_VOLUME_HEALTH,
        request ->
            page("", health("vol-1", entry(DEGRADED, "Change" + changes.incrementAndGet(), ""))));
  }

  /** Waits until another one leads. */
  private Replica nextLeader() {
    Predicate<Replica> leads = each -> each != leader && !each.patches("data").isEmpty();
    eventually("another one leads", () -> replicas.stream().anyMatch(leads));
    return replicas.stream().filter(leads).findAny().orElseThrow();
  }

  @AfterEach
  void onlyOneHasWrittenAtATime() throws Exception {
    Replica next = nextLeader();
    assertThat(leader.process().isAlive()).isFalse();
    assertThat(lastWrite(leader)).isLessThan(firstWrite(next));
    leader.close();
    replicas.remove(leader);
    leader = next;
  }

  @AfterAll
  void close() throws Exception {
    for (Replica each : replicas) {
      each.close();
    }
  }

  private static long firstWrite(Replica replica) {
    return replica.patches("data").get(0).time();
  }

  private static long lastWrite(Replica replica) {
    return replica.patches("data").stream().mapToLong(Request::time).max().orElseThrow();
  }

  /** When the replica took or renewed the lease, or tried to. */
  private static LongStream renewals(Replica replica) {
    return replica.api.requests(Request::isOfLease).stream()
        .filter(request -> !request.method().equals("GET"))
        .mapToLong(Request::time);
  }

  /** When the replica read the Lease. */
  private static LongStream reads(Replica replica) {
    return replica.api.requests(Request::isOfLease).stream()
        .filter(request -> request.method().equals("GET"))
        .mapToLong(Request::time);
  }

  /**
   * Waits for the next leader, and returns when it took the Lease. That is its last attempt,
   * because it may have lost the race for an earlier takeover.
   */
  private long takeover() {
    return nextLeader().api.requests(Request::isOfLease).stream()
        .filter(this::isAcquisition)
        .mapToLong(Request::time)
        .max()
        .orElseThrow();
  }

  private boolean isAcquisition(Request request) {
    if (request.method().equals("GET")) {
      return false;
    }
    var spec =
        cluster.admin.getKubernetesSerialization().unmarshal(request.body(), Lease.class).getSpec();
    return spec.getAcquireTime().equals(spec.getRenewTime());
  }

  /** How often the next leader read the Lease from this time until it took the Lease. */
  private long readsBeforeTakeover(long since) {
    long takeover = takeover();
    return reads(nextLeader()).filter(time -> time > since && time < takeover).count();
  }

  private void setHolder(String identity) {
    lease()
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            "{\"spec\": {\"holderIdentity\": \"%s\"}}".formatted(identity));
  }

  /** As the upstream sidecar names it, so that both exclude each other. */
  private Resource<Lease> lease() {
    return cluster
        .admin
        .leases()
        .inNamespace(RealCluster.DEPLOYED)
        .withName("external-health-monitor-leader-" + namespace + "-csihealth-example");
  }

  @Test
  void aStandbyLeadsAtOnceAfterTheLeaderIsTerminated() throws Exception {
    leader.process().stop();
    // The leader has released the Lease, so the first read after its exit finds the Lease free.
    assertThat(readsBeforeTakeover(System.nanoTime())).isLessThanOrEqualTo(1);
  }

  @Test
  void aLeaderThatCannotRenewWritesNoMoreAndEndsBeforeTheLeaseDoes() throws Exception {
    var end = new CountDownLatch(1);
    long start = System.nanoTime();
    leader.api.divert(Request::isOfLease, exchange -> Uninterruptibles.awaitUninterruptibly(end));
    assertThat(leader.process().exitCode()).isEqualTo(LEASE_LOST);
    long ended = System.nanoTime();
    end.countDown();
    long renewed = renewals(leader).filter(time -> time < start).max().orElseThrow();
    // The renew deadline starts between the read and the write of a renewal.
    long read = reads(leader).filter(time -> time < renewed).max().orElseThrow();
    assertThat(ended - read).isGreaterThanOrEqualTo(RENEW_DEADLINE);
    long takeover = takeover();
    assertThat(lastWrite(leader)).isLessThan(takeover);
    assertThat(ended).isLessThan(takeover);
    assertThat(leader.process().output()).contains("error: Lease " + RealCluster.DEPLOYED);
  }

  /**
   * The leader gets its Lease back after one read, so a leader that waited for its renew deadline
   * would never exit.
   */
  @Test
  void aLeaderExitsWhenItsLeaseIsTaken() throws Exception {
    Replica replica = leader;
    String identity = lease().get().getSpec().getHolderIdentity();
    setHolder("somebody else");
    replica.api.divert(
        request -> request.isOfLease() && request.method().equals("GET"),
        exchange -> {
          replica.api.pass(exchange);
          setHolder(identity);
        });
    assertThat(replica.process().exitCode()).isEqualTo(LEASE_LOST);
  }

  /** For the others, it is the same as if the leader was killed. */
  @Test
  void aLeaderThatIsSuspendedIsReplacedAfterTheLeaseAndWritesNothingWhenItGoesOn()
      throws Exception {
    leader.driver.recover(LIST_VOLUME_HEALTH); // So that no write is under way.
    leader.awaitPolls(2);
    leader.process().signal("STOP");
    long takeover = takeover();
    long renewed = renewals(leader).max().orElseThrow();
    assertThat(takeover - renewed).isGreaterThanOrEqualTo(LEASE);
    assertThat(readsBeforeTakeover(renewed)).isLessThanOrEqualTo(MAX_READS_OF_A_LEASE);

    int writes = leader.patches("data").size();
    reportChanges(leader);
    leader.process().signal("CONT");
    assertThat(leader.process().exitCode()).isEqualTo(LEASE_LOST);
    assertThat(leader.patches("data")).hasSize(writes);
  }
}
