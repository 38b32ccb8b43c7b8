package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.reconcile.ApiAnswer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Drives a {@link ReplacementEngine} through the replacement of the PVC data-db-0 of a {@link
 * Shop}. The database has two pods, each with the volumes data and log. The decision is safe for
 * each original PVC unless a test sets another, and the engine recreates PVCs itself.
 *
 * <p>{@code reconcile} lets Kubernetes finish its deletions, and then takes one step. {@code step}
 * does the same, and asserts the kind of the step; {@code stepThrough} does that with another
 * sender. All act on data-db-0 unless they get another PVC. As an extension, the fixture asserts
 * after each test that no volume was destroyed.
 *
 * <p>The clock stands still unless a test moves it. After it sets Retain, the engine normally waits
 * for up to 30 seconds. It skips that wait if no time at all has passed, because a fixed clock
 * would never end it.
 *
 * <p>{@code runUntilReplaced} ends with a new PVC that no pod uses yet. {@code responding} and
 * {@code runningBefore} return senders that intercept the requests with an HTTP method. {@code
 * volume} is the name of the old PV, and a decision that is set by its reason has the message
 * "Because".
 */
final class ReplacementEngineFixture implements AfterEachCallback {
  static final String DATA = "data-db-0";
  static final String LOG = "log-db-0";
  static final Decision SAFE = decision(Reason.SAFE);

  /** How far a replacement has come. Each stage takes one more step. */
  enum Stage {
    NOT_BEGUN,
    VOLUME_RETAINED,
    CLAIM_DELETED,
    POD_EVICTED,
    CLAIM_CREATED,
    REPLACED
  }

  final Shop shop = new Shop().withDatabase(STATEFUL_SET, /* replicas= */ 2, "data", "log");
  final FakeShopApiServer api = new FakeShopApiServer(shop);

  /** The name of the old PV of data-db-0. */
  final String volume = shop.volumeOf(DATA);

  private ReplacementEngine engine = ReplacementEngine.on(shop.view()).recreatingClaims();

  /** The PVCs that get {@link #decision}, whatever their stored health. Others have not failed. */
  private final List<JsonNode> failedClaims = shop.all(CLAIMS);

  private Decision decision = SAFE;

  static Decision decision(Reason reason) {
    return new Decision(reason, "Because", Optional.empty());
  }

  /** Sets the decision for failed PVCs. Its message is "Because". */
  void setDecision(Reason reason) {
    setDecision(decision(reason));
  }

  void setDecision(Decision decision) {
    this.decision = decision;
  }

  /** Lets the decision apply to the new data-db-0 too. This stores no health. */
  void failNewClaim() {
    failedClaims.add(shop.get(CLAIMS, DATA));
  }

  ReplacementEngine engine() {
    return engine;
  }

  void useEngine(ReplacementEngine next) {
    engine = next;
  }

  /** From now on, a step that has passed all checks is {@code DECLINED} instead of taken. */
  void declineEachStep() {
    engine = engine.beforeEachStep(step -> false);
  }

  void replaceOneAtATime() {
    engine = engine.oneAtATime();
  }

  /** Starts a new engine with the default options, so call this before setting any other. */
  void letTheOwnerRecreateClaims() {
    engine = ReplacementEngine.on(shop.view());
  }

  /** Starts a new view, and a new engine with the default options, which recreates no PVC. */
  void restart() {
    shop.restart();
    engine = ReplacementEngine.on(shop.view());
  }

  /**
   * Removes the annotations which show that a provisioner has created the PV of data-db-0, and that
   * Kubernetes has bound the two.
   */
  void forgetOriginOfVolume() {
    shop.set(CLAIMS, DATA, "/metadata", "{'annotations': {'unrelated': 'x'}}");
    shop.set(VOLUMES, volume, "/metadata", "{'annotations': {'unrelated': 'x'}}");
  }

  void markVolumeAsProvisioned() {
    shop.annotate(VOLUMES, volume, "pv.kubernetes.io/provisioned-by", "disk");
  }

  /** Sets the annotation csihealth.github.io/key, in which a PV records its replacement. */
  void recordOnVolumeOf(String claim, String key, Object value) {
    shop.annotate(VOLUMES, shop.volumeOf(claim), "csihealth.github.io/" + key, value);
  }

  /** Pins the volumes to one node, and stores that they are inaccessible. */
  void failLocalVolumes(String... claims) {
    for (String claim : claims) {
      shop.pinToNode(claim);
      shop.storeHealthAndPoll(claim, INACCESSIBLE);
    }
  }

  private Decision decide(String claim) {
    JsonNode current = shop.get(CLAIMS, claim);
    boolean hasFailed =
        current != null
            && failedClaims.stream()
                .anyMatch(failed -> failed.at("/metadata/uid").equals(current.at("/metadata/uid")));
    return hasFailed ? decision : decision(Reason.NOT_FAILED);
  }

  ReplacementStep reconcile(Sender sender) {
    return reconcile(DATA, sender);
  }

  ReplacementStep reconcile(String claim, Sender sender) {
    api.finishDeletions();
    return engine.reconcile("shop", claim, () -> decide(claim), sender, shop.now());
  }

  void reconcileTimes(int times, String claim, Sender sender) {
    for (int i = 0; i < times; i++) {
      reconcile(claim, sender);
    }
  }

  /** Takes one step for each kind. */
  void step(Kind... expected) {
    for (Kind kind : expected) {
      step(DATA, kind);
    }
  }

  ReplacementStep step(String claim, Kind expected) {
    return assertKind(reconcile(claim, api), expected);
  }

  void step(String claim, Kind expected, Reason reason, String messagePart) {
    ReplacementStep step = step(claim, expected);
    assertThat(step.reason()).as(step.message()).isEqualTo(reason);
    assertThat(step.message()).contains(messagePart);
  }

  ReplacementStep stepThrough(Sender sender, Kind expected) {
    return assertKind(reconcile(sender), expected);
  }

  private static ReplacementStep assertKind(ReplacementStep step, Kind expected) {
    assertThat(step.kind()).as(step.message()).isEqualTo(expected);
    return step;
  }

  void runUntil(Stage stage) {
    Kind[] stepsInOrder = {
      Kind.RETAINING_VOLUME,
      Kind.DELETING_CLAIM,
      Kind.EVICTING_POD,
      Kind.CREATING_CLAIM,
      Kind.REPLACED
    };
    int stepsToStage = stage.ordinal();
    step(Arrays.copyOf(stepsInOrder, stepsToStage));
  }

  /**
   * Runs a replacement up to {@code REPLACED}, and moves the clock by 31 seconds. The pod db-0 is
   * gone afterwards.
   */
  void runUntilReplaced() {
    step(Kind.RETAINING_VOLUME);
    shop.passSeconds(1); // Now that the clock moves, the engine waits for Retain to last.
    step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "stays Retain");
    shop.passSeconds(30); // The longest that it waits.
    step(Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.CREATING_CLAIM, Kind.REPLACED);
  }

  /** Runs the action before the request with this number. The first has the number 0. */
  Sender runningBeforeRequest(int number, Runnable action) {
    var count = new AtomicInteger();
    return request -> {
      if (count.getAndIncrement() == number) {
        action.run();
      }
      return api.send(request);
    };
  }

  Sender runningBefore(String method, Runnable action) {
    return request -> {
      if (request.method().equals(method)) {
        action.run();
      }
      return api.send(request);
    };
  }

  /** Gives this response to each request with the method, and does not send that request. */
  Sender responding(String method, ApiAnswer response) {
    return request -> request.method().equals(method) ? response : api.send(request);
  }

  Sender rejectingPostTo(String pathSuffix, ApiAnswer response) {
    return request ->
        request.method().equals("POST") && request.path().endsWith(pathSuffix)
            ? response
            : api.send(request);
  }

  void setReclaimPolicy(String policy) {
    shop.set(VOLUMES, volume, "/spec", "{'persistentVolumeReclaimPolicy': '%s'}", policy);
  }

  JsonNode volumeMetadata() {
    return shop.get(VOLUMES, volume).path("metadata");
  }

  /** Asserts one deletion, eviction and creation, and that the old PV is kept and labeled. */
  void assertReplacedOnce() {
    assertThat(api.writes())
        .filteredOn(write -> !write.startsWith("PUT"))
        .containsExactly("DELETE " + DATA, "EVICT db-0", "POST " + DATA);
    assertThat(api.destroyed()).isEmpty();
    assertThat(volumeMetadata().at("/labels/csihealth.github.io~1replaced").asText())
        .isEqualTo("true");
  }

  String reclaimPolicy() {
    return shop.get(VOLUMES, volume).at("/spec/persistentVolumeReclaimPolicy").asText();
  }

  void assertNothingIsDestroyed() {
    api.finishDeletions();
    assertThat(api.destroyed()).isEmpty();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    assertNothingIsDestroyed();
  }
}
