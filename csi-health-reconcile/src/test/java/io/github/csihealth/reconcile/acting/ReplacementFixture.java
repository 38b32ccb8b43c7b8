package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.time.Duration;
import java.util.Set;

/** Tests of the decision about the PVC data-db-0. */
abstract class ReplacementFixture {
  static final String DATA = "data-db-0";
  static final ReplacementPolicy POLICY =
      ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE));

  final Shop shop = new Shop();
  ReplacementPolicy policy = POLICY;

  /** The volume fails a minute from now, and ten more pass. */
  void fail() {
    shop.pass(1);
    shop.health(DATA, INACCESSIBLE);
    shop.pass(10);
  }

  void expect(Reason reason, String... parts) {
    assertDecision(shop.decide(DATA, policy), reason, parts);
  }

  static void assertDecision(Decision decision, Reason reason, String... parts) {
    assertThat(decision.reason()).as(decision.message()).isEqualTo(reason);
    for (String part : parts) {
      assertThat(decision.message()).contains(part);
    }
  }
}
