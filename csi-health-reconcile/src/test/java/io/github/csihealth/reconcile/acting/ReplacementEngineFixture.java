package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.reconcile.fixtures.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementEngine;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.RequestSender;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;

/** Runs the steps of a replacement, with a decision that is safe for each old PVC. */
abstract class ReplacementEngineFixture {
  static final String DATA = "data-db-0";
  static final Decision SAFE = decision(Reason.SAFE);

  final Shop shop = new Shop().database(STATEFUL_SET, 2, "data", "log");
  final ShopApi api = new ShopApi(shop);
  final List<JsonNode> oldClaims = shop.all(CLAIMS);
  final String volume = shop.volumeOf(DATA);
  ReplacementEngine engine = ReplacementEngine.on(shop.view).recreatingClaims();
  Decision decision = SAFE;

  static Decision decision(Reason reason) {
    return new Decision(reason, "Because", Optional.empty());
  }

  Decision decide(String claim) {
    JsonNode current = shop.get(CLAIMS, claim);
    boolean isOld =
        current != null
            && oldClaims.stream()
                .anyMatch(old -> old.at("/metadata/uid").equals(current.at("/metadata/uid")));
    return isOld ? decision : decision(Reason.NOT_FAILED);
  }

  ReplacementStep reconcile(String claim, RequestSender sender) {
    api.settle();
    return engine.reconcile("shop", claim, () -> decide(claim), sender, shop.now);
  }

  void expect(Kind... kinds) {
    for (Kind kind : kinds) {
      expect(DATA, kind);
    }
  }

  ReplacementStep expect(String claim, Kind kind) {
    ReplacementStep step = reconcile(claim, api);
    assertThat(step.kind()).as(step.message()).isEqualTo(kind);
    return step;
  }

  void expect(String claim, Kind kind, Reason reason, String message) {
    ReplacementStep step = expect(claim, kind);
    assertThat(step.reason()).as(step.message()).isEqualTo(reason);
    assertThat(step.message()).contains(message);
  }

  void run(String claim, RequestSender sender, int steps) {
    for (int i = 0; i < steps; i++) {
      reconcile(claim, sender);
    }
  }

  /** Runs the action before the request with this number. */
  RequestSender before(int number, Runnable action) {
    var count = new AtomicInteger();
    return request -> {
      if (count.getAndIncrement() == number) {
        action.run();
      }
      return api.send(request);
    };
  }

  RequestSender before(String method, Runnable action) {
    return request -> {
      if (request.method().equals(method)) {
        action.run();
      }
      return api.send(request);
    };
  }

  /** Gives this response to each request with the method, and does not send that request. */
  RequestSender responding(String method, ApiAnswer response) {
    return request -> request.method().equals(method) ? response : api.send(request);
  }

  void replace() {
    expect(Kind.RETAINING_VOLUME);
    pass(1);
    expect(DATA, Kind.IN_PROGRESS, Reason.SAFE, "stays Retain");
    pass(30);
    expect(Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.CREATING_CLAIM, Kind.REPLACED);
  }

  void setPolicy(String policy) {
    shop.set(VOLUMES, volume, "/spec", "{'persistentVolumeReclaimPolicy': '%s'}", policy);
  }

  JsonNode metadata() {
    return shop.get(VOLUMES, volume).path("metadata");
  }

  void assertReplacedOnce() {
    assertThat(api.writes)
        .filteredOn(write -> !write.startsWith("PUT"))
        .containsExactly("DELETE " + DATA, "EVICT db-0", "POST " + DATA);
    assertThat(api.destroyed).isEmpty();
    assertThat(metadata().at("/labels/csihealth.github.io~1replaced").asText()).isEqualTo("true");
  }

  @AfterEach
  void nothingIsDestroyed() {
    api.settle();
    assertThat(api.destroyed).isEmpty();
  }

  void pass(int seconds) {
    shop.now = shop.now.plusSeconds(seconds);
  }
}
