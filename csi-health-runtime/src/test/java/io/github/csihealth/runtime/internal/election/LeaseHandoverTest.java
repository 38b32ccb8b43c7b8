package io.github.csihealth.runtime.internal.election;

import static io.github.csihealth.runtime.internal.election.ElectorFixture.ELECTION;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.win;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.winsNextAttempt;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How a Lease that its leader offers passes to a standby. */
@Timeout(600)
class LeaseHandoverTest {
  @AutoClose private final ElectorFixture fixture = new ElectorFixture();
  private final Candidate candidate = fixture.candidate();
  private final LeaderElector elector = fixture.newElector(ELECTION);

  private void setSuccessor(String value) {
    String patch = "{\"metadata\": {\"annotations\": {\"csihealth.github.io/successor\": \"%s\"}}}";
    fixture.server().patch("leases", "shop", "lease", patch.formatted(value));
  }

  @Test
  void aStandbyVolunteersButLeadsOnlyOnceItIsTheHolder() {
    fixture.createLeaseHeldBy("other");
    setSuccessor("wanted");

    assertThat(winsNextAttempt(elector)).isFalse();
    assertThat(fixture.lease()).contains("successor\":\"" + candidate.identity(), ":\"other\"");
    assertThat(fixture.log().has("this replica asks for Lease lease")).isTrue();
    assertThat(winsNextAttempt(elector)).isFalse();

    fixture.patchSpec("\"holderIdentity\": \"%s\"".formatted(candidate.identity()));
    assertThat(winsNextAttempt(elector)).isTrue();
    assertThat(fixture.lease()).doesNotContain("successor");
  }

  @Test
  void aStandbyReplacesNoOtherVolunteer() {
    fixture.createLeaseHeldBy("other");
    setSuccessor("third");

    assertThat(winsNextAttempt(elector)).isFalse();

    assertThat(fixture.lease()).doesNotContain(candidate.identity());
  }

  /** A free Lease could go to a replica whose driver fails too. */
  @Test
  void theLeaderPassesTheLeaseToTheVolunteerInsteadOfFreeingIt() {
    win(elector);
    setSuccessor("other");

    elector.close();

    assertThat(fixture.lease())
        .contains("\"holderIdentity\":\"other\"", "\"leaseDurationSeconds\":15")
        .doesNotContain("successor");
  }

  @Test
  void aReplicaThatHasHadItsTurnDeclinesUntilNoOfferWasSeenForAnHour() {
    candidate.recordHandover();
    for (int offer = 0; offer < 3; offer++) {
      fixture.ticker().advance(Duration.ofSeconds(3599));
      assertThat(candidate.tryAcceptOffer()).isFalse();
    }

    fixture.ticker().advance(Duration.ofHours(1));

    assertThat(candidate.tryAcceptOffer()).isTrue();
  }
}
