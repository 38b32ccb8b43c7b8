package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.Relay;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which objects and changes an informer delivers. */
@Timeout(600)
class InformerTest {
  private static final int PAGE_SIZE = 500;

  @AutoClose private final InformerFixture fixture = new InformerFixture();
  private final InMemoryApiServer server = fixture.server();
  private final List<String> events = fixture.events();

  @Test
  void changesArriveWithoutTheHelpOfTheIdleLimit() throws Exception {
    try (var claims = fixture.builder(ApiPaths.CLAIMS).build()) {
      claims.start();

      createAndAwait("first");
      createAndAwait("second");
      server.closeWatches();
      createAndAwait("after-close");
      server.expireWatches();
      createAndAwait("after-expiry");
    }
  }

  private void createAndAwait(String name) {
    String uid = fixture.createClaim(name);
    eventually(name + " is seen", () -> events.contains("changed shop/" + name + " " + uid));
  }

  @Test
  void textInAnyLanguageIsRead() throws Exception {
    String text = "Größe 大 \ud83d\ude00";
    var conditions = new CopyOnWriteArrayList<VolumeHealthCondition>();
    Consumer<JsonNode> recordHealth =
        claim -> conditions.addAll(Claim.fromTree(claim).health().conditions());
    try (var claims = fixture.builder(ApiPaths.CLAIMS).onChange(recordHealth).build()) {
      claims.start();

      server.boundClaim("shop", "data", "disk.example.com", "vol-1");
      server.setHealth(
          "shop", "data", Instant.EPOCH, new VolumeHealthCondition(DEGRADED, "Slow", text));

      eventually(
          "it is seen",
          () -> conditions.stream().anyMatch(condition -> condition.message().equals(text)));
    }
  }

  @Test
  void objectsCanArriveAsText() throws Exception {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");
    server.setHealth(
        "shop", "data", Instant.EPOCH, new VolumeHealthCondition(DEGRADED, "Slow", ""));
    var texts = new CopyOnWriteArrayList<String>();

    try (var claims = fixture.builder(ApiPaths.CLAIMS).onChangeJson(texts::add).build()) {
      claims.start();
    }

    assertThat(texts).map(Claim::parse).containsExactly(server.claim("shop", "data"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deletedAndRecreatedObjectsAreReported(boolean byRelist) throws Exception {
    try (var relay = new Relay(server.url());
        var claims = fixture.impatientInformerBehind(relay).build()) {
      claims.start();
      fixture.createClaim("unchanged");
      String gone = fixture.createClaim("gone");
      String old = fixture.createClaim("again");
      eventually("all are seen", () -> events.size() == 3);
      events.clear();

      // For a relist, the watch misses the changes, and then cannot resume.
      if (byRelist) {
        relay.setSilent(true);
      }
      server.delete("persistentvolumeclaims", "shop", "gone");
      server.delete("persistentvolumeclaims", "shop", "again");
      String recreated = fixture.createClaim("again");
      if (byRelist) {
        server.expireWatches();
        relay.setSilent(false);
      }

      eventually("the changes are seen", () -> events.size() >= 3);
      assertThat(events)
          .hasSize(3)
          .contains("deleted shop/gone " + gone)
          .containsSubsequence("deleted shop/again " + old, "changed shop/again " + recreated);
    }
  }

  @Test
  void startWaitsForAllPagesOfTheSelectedObjects() throws Exception {
    fixture.createClaimInTier("not-selected", "c");
    IntStream.range(0, PAGE_SIZE + 1).forEach(i -> fixture.createClaimInTier("data-" + i, "a"));
    // The second page expires once, so the list must start again.
    server.failNext(
        1, request -> request.query().contains("continue="), Fault.status(410, "Expired"));

    try (var claims = fixture.builder(ApiPaths.CLAIMS).labelSelector("tier in (a, b)").build()) {
      claims.start();

      assertThat(events).hasSize(PAGE_SIZE + 1);
      assertThat(server.unusedFaults()).isEmpty();
    }
  }
}
