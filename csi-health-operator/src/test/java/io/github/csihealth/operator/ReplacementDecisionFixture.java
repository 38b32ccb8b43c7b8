package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.operator.Decision.Reason;
import java.time.Duration;
import java.util.Set;

/**
 * Drives the decision whether the PVC data-db-0 of a {@link Shop} may be replaced. The default
 * policy acts on a volume that has been inaccessible for five minutes.
 *
 * <p>{@code addWorkingMajority} adds the tenants t0 to t4. {@code failVolumeForTenMinutes} first
 * lets one minute pass. {@code pollAndExpect} asserts the reason and parts of the message after two
 * polls and checks, while {@code check} checks once without a poll.
 */
final class ReplacementDecisionFixture {
  static final String DATA = "data-db-0";
  static final ReplacementPolicy POLICY =
      ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE));

  private final Shop shop;
  private ReplacementPolicy policy = POLICY;

  ReplacementDecisionFixture(Shop shop) {
    this.shop = shop;
  }

  /** Adds the tenants t0 to t4, so that a few failures are not most of the driver's volumes. */
  void addWorkingMajority() {
    shop.addTenants(5);
  }

  /** Makes the volume inaccessible a minute from now, and lets ten more minutes pass. */
  void failVolumeForTenMinutes() {
    shop.pollAndPassMinutes(1);
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(10);
  }

  ReplacementPolicy policy() {
    return policy;
  }

  void usePolicy(ReplacementPolicy next) {
    policy = next;
  }

  /** Checks twice, each time after a poll, because a decision needs a renewed heartbeat. */
  Decision pollAndDecide(String claim, ReplacementPolicy policy) {
    shop.monitor.poll();
    shop.check(claim, policy);
    shop.passSeconds(1);
    shop.monitor.poll();
    return shop.check(claim, policy);
  }

  void pollAndExpect(Reason reason, String... messageParts) {
    assertDecision(pollAndDecide(DATA, policy), reason, messageParts);
  }

  /** Checks once, without a poll. */
  Decision check() {
    return shop.check(DATA, policy);
  }

  /** Checks with only what the view has watched, so without any request. */
  Decision checkWithoutLists() {
    return shop.view().checkReplacement("shop", DATA, policy, ClusterSnapshot.EMPTY, shop.now());
  }

  static void assertDecision(Decision decision, Reason reason, String... messageParts) {
    assertThat(decision.reason()).as(decision.message()).isEqualTo(reason);
    for (String part : messageParts) {
      assertThat(decision.message()).contains(part);
    }
  }
}
