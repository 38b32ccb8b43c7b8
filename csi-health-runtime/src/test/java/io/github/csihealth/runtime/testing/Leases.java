package io.github.csihealth.runtime.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Instant;
import java.util.Set;
import java.util.regex.Pattern;

/** Reads and changes a monitor's Leases in the namespace "storage": heartbeat and election. */
public final class Leases {
  private Leases() {}

  /** What the heartbeat says now about a PVC in the namespace "shop". */
  public static Freshness freshness(InMemoryApiServer server, String claimName) {
    var heartbeats = Heartbeat.parseList(listJson(server));
    Claim claim = server.claim("shop", claimName);
    return Freshness.of(
        claim, Provisioned.volumeOf(server, claim), heartbeats, Set.of("storage"), Instant.now());
  }

  /** Whether the heartbeat names a resource version up to which it covers PVCs. */
  public static boolean isHeartbeatCovering(InMemoryApiServer server) {
    return Pattern.compile("claims-up-to\":\"\\d").matcher(listJson(server)).find();
  }

  /**
   * Any health becomes stale after a minute without polls or renewals. This rules out that cause.
   */
  public static void assertHeartbeatHasNotTimedOut(InMemoryApiServer server) {
    assertThat(isHeartbeatCovering(server)).as("a poll has ended in time").isTrue();
    assertThat(Heartbeat.parseList(listJson(server)))
        .noneMatch(lease -> lease.isExpired(Instant.now()));
  }

  /** Lets the replica "other" hold an election's Lease for a day. */
  public static void giveToAnotherReplica(InMemoryApiServer server, String lease) {
    server.patch(
        "leases",
        "storage",
        lease,
        "{\"spec\": {\"holderIdentity\": \"other\", \"leaseDurationSeconds\": 86400}}");
  }

  private static String listJson(InMemoryApiServer server) {
    return "{\"items\": " + server.list("leases") + "}";
  }
}
