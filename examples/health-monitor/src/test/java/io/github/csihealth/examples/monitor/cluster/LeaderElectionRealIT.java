package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static io.github.csihealth.testkit.driver.FakeDriver.page;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.cluster.ApiProxy.Request;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * A leader and a standby, whose drivers report something else at each poll, so that the leader
 * always writes. Each test ends the leader. Times are those at which the proxies received the
 * requests, by {@link System#nanoTime}.
 */
@OnRealCluster
@Order(1) // It waits long, so it begins first.
class LeaderElectionRealIT {

  private static final Duration SHORT_LEASE = Duration.ofSeconds(6);
  private static final Duration SHORT_DEADLINE = Duration.ofSeconds(4);

  /** Neither expires during a test. */
  private static final Duration LONG_LEASE = Duration.ofHours(2);

  private static final Duration LONG_DEADLINE = Duration.ofHours(1);

  /**
   * How often a standby may read a Lease before it takes it. Reads are at least a second apart, so
   * seven outlast SHORT_LEASE, and a busy machine makes fewer. The rest allow for a slow last
   * renewal.
   */
  private static final int MAX_READS_OF_A_LEASE = 12;

  private final RealCluster cluster = RealCluster.shared();
  private final AtomicInteger changes = new AtomicInteger();
  private ReplicaFixture leader;
  private ReplicaFixture standby;

  @BeforeEach
  void createReplicas() throws IOException {
    leader = new ReplicaFixture(cluster);
    standby = new ReplicaFixture(cluster, leader.namespace);
    leader.bindTo("data", "vol-1");
  }

  @AfterEach
  void close() throws IOException {
    leader.close();
    standby.close();
  }

  @Test
  void aStandbyLeadsAtOnceAfterTheLeaderIsTerminated() throws Exception {
    startBoth(LONG_LEASE, LONG_DEADLINE);
    leader.process().stop();
    // The leader has released the Lease, so the first read after its exit finds the Lease free.
    assertThat(readsBeforeTakeover(System.nanoTime())).isLessThanOrEqualTo(1);
    assertOnlyOneHasWrittenAtATime();
  }

  /** A Lease of a minute outlasts any pause of the machine, but expires if the leader hangs. */
  @Test
  void aLeaderThatCannotRenewWritesNoMoreAndEndsBeforeTheLeaseDoes() throws Exception {
    startBoth(Duration.ofMinutes(1), SHORT_DEADLINE);
    String identity = holder();
    var end = new CountDownLatch(1);
    long blockedSince = System.nanoTime();
    leader.api.divert(
        Request::isOfLeaderLease, exchange -> Uninterruptibles.awaitUninterruptibly(end));
    try {
      assertThat(leader.process().exitCode()).isEqualTo(Code.LEASE_LOST.number);
    } finally {
      end.countDown();
    }
    long ended = System.nanoTime();
    assertThat(holder()).as("the Lease has not expired").isEqualTo(identity);
    long renewed = leaseWriteTimes(leader).filter(time -> time < blockedSince).max().orElseThrow();
    // The renew deadline starts between the read and the write of a renewal.
    long read = leaseReadTimes(leader).filter(time -> time < renewed).max().orElseThrow();
    assertThat(ended - read).isGreaterThanOrEqualTo(SHORT_DEADLINE.toNanos());
    assertThat(leader.process().output()).contains("error: Lease " + RealCluster.DEPLOYED);

    releaseLease();
    assertThat(lastPatchTime(leader)).isLessThan(awaitTakeover());
    assertOnlyOneHasWrittenAtATime();
  }

  @Test
  void aLeaderExitsWhenItsLeaseIsTaken() throws Exception {
    startBoth(LONG_LEASE, LONG_DEADLINE);
    setHolder("somebody else");
    assertThat(leader.process().exitCode()).isEqualTo(Code.LEASE_LOST.number);

    releaseLease();
    assertOnlyOneHasWrittenAtATime();
  }

  /** For the others, it is the same as if the leader was killed. */
  @Test
  void aLeaderThatIsSuspendedIsReplacedAfterTheLeaseAndWritesNothingWhenItGoesOn()
      throws Exception {
    startBoth(SHORT_LEASE, SHORT_DEADLINE);
    leader.driver.recover(LIST_VOLUME_HEALTH); // So that no write is under way.
    leader.awaitPolls(2);
    leader.process().signal("STOP");
    long takeover = awaitTakeover();
    long renewed = leaseWriteTimes(leader).max().orElseThrow();
    assertThat(takeover - renewed).isGreaterThanOrEqualTo(SHORT_LEASE.toNanos());
    assertThat(readsBeforeTakeover(renewed)).isLessThanOrEqualTo(MAX_READS_OF_A_LEASE);

    int writes = leader.patches("data").size();
    reportChanges(leader);
    leader.process().signal("CONT");
    assertThat(leader.process().exitCode()).isEqualTo(Code.LEASE_LOST.number);
    assertThat(leader.patches("data")).hasSize(writes);
    assertOnlyOneHasWrittenAtATime();
  }

  /**
   * Starts both replicas, with this timing for the leader. The standby starts first, so that the
   * leader need not meet a short deadline while another JVM starts. Until the leader has written,
   * the standby cannot reach the Lease.
   */
  private void startBoth(Duration lease, Duration renewDeadline) throws IOException {
    standby.api.divert(
        request -> request.isOfLeaderLease() && leader.patches("data").isEmpty(),
        exchange -> exchange.sendResponseHeaders(503, -1));
    startReplica(standby, LONG_LEASE, LONG_DEADLINE);
    standby.until("the standby tries to read the Lease", () -> leaseReadTimes(standby).count() > 0);
    startReplica(leader, lease, renewDeadline);
    leader.until("the leader writes", () -> !leader.patches("data").isEmpty());
    standby.until(
        "the standby reads the Lease",
        () -> leaseReadTimes(standby).anyMatch(time -> time > firstPatchTime(leader)));
  }

  private void startReplica(ReplicaFixture replica, Duration lease, Duration renewDeadline)
      throws IOException {
    reportChanges(replica);
    replica.start(
        "--leader-election",
        "--leader-election-namespace=" + RealCluster.DEPLOYED,
        "--leader-election-lease-duration=" + lease.toSeconds() + "s",
        "--leader-election-renew-deadline=" + renewDeadline.toSeconds() + "s",
        "--leader-election-retry-period=1s");
  }

  /** Makes the driver report a new reason at each poll. */
  private void reportChanges(ReplicaFixture replica) {
    replica.driver.answer(
        LIST_VOLUME_HEALTH,
        request ->
            page("", health("vol-1", entry(DEGRADED, "Change" + changes.incrementAndGet(), ""))));
  }

  private void awaitStandbyWrites() {
    standby.until("the standby writes", () -> !standby.patches("data").isEmpty());
  }

  private void assertOnlyOneHasWrittenAtATime() {
    awaitStandbyWrites();
    assertThat(leader.process().isAlive()).isFalse();
    assertThat(lastPatchTime(leader)).isLessThan(firstPatchTime(standby));
  }

  private static long firstPatchTime(ReplicaFixture replica) {
    return replica.patches("data").get(0).time();
  }

  private static long lastPatchTime(ReplicaFixture replica) {
    return replica.patches("data").stream().mapToLong(Request::time).max().orElseThrow();
  }

  /** When the replica took or renewed the lease, or tried to. */
  private static LongStream leaseWriteTimes(ReplicaFixture replica) {
    return replica.api.requests(Request::isOfLeaderLease).stream()
        .filter(request -> !request.method().equals("GET"))
        .mapToLong(Request::time);
  }

  private static LongStream leaseReadTimes(ReplicaFixture replica) {
    return replica.api.requests(Request::isOfLeaderLease).stream()
        .filter(request -> request.method().equals("GET"))
        .mapToLong(Request::time);
  }

  /** Waits until the standby leads, and returns when it took the Lease. */
  private long awaitTakeover() {
    awaitStandbyWrites();
    return standby.api.requests(Request::isOfLeaderLease).stream()
        .filter(this::isAcquisition)
        .mapToLong(Request::time)
        .max()
        .orElseThrow();
  }

  /** The write that takes a Lease sets its acquireTime and renewTime to the same time. */
  private boolean isAcquisition(Request request) {
    if (request.method().equals("GET")) {
      return false;
    }
    var spec =
        cluster.admin.getKubernetesSerialization().unmarshal(request.body(), Lease.class).getSpec();
    return spec.getAcquireTime().equals(spec.getRenewTime());
  }

  /** How often the standby read the Lease from this time until it took the Lease. */
  private long readsBeforeTakeover(long since) {
    long takeover = awaitTakeover();
    return leaseReadTimes(standby).filter(time -> time > since && time < takeover).count();
  }

  private String holder() {
    return lease().get().getSpec().getHolderIdentity();
  }

  private void releaseLease() {
    setHolder("");
  }

  private void setHolder(String identity) {
    lease()
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            "{\"spec\": {\"holderIdentity\": \"%s\"}}".formatted(identity));
  }

  /**
   * The Lease has the name that the upstream sidecar gives it for the driver of the replicas,
   * {@code <namespace>.csihealth.example}.
   */
  private Resource<Lease> lease() {
    return cluster
        .admin
        .leases()
        .inNamespace(RealCluster.DEPLOYED)
        .withName("external-health-monitor-leader-" + leader.namespace + "-csihealth-example");
  }
}
