package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Remembers the faults that a test has stored on PVCs with the methods of the server, in order to
 * notice if a monitor erases them. The server's lock guards this class.
 */
final class FixtureFaults {
  private static final String CONDITIONS = "/status/healthStatus/healthConditions";

  private final ObjectStore store;

  /** Each PVC as it was when the test last changed its conditions. */
  private final Map<ObjectKey, JsonNode> written = new TreeMap<>();

  FixtureFaults(ObjectStore store) {
    this.store = store;
  }

  /** Records a write of the test to any object. */
  void record(ObjectKey key, JsonNode before, JsonNode after) {
    if (key.type().fullName().equals(CLAIMS)
        && !before.at(CONDITIONS).equals(after.at(CONDITIONS))) {
      written.put(key, after);
    }
  }

  /** Forgets the faults of a PVC, because the test has decided on its health in another way. */
  void forget(ObjectKey claim) {
    written.remove(claim);
  }

  void forgetAll() {
    written.clear();
  }

  /** Returns the Bound PVCs that have lost a fault of the test, each as {@code namespace/name}. */
  List<String> erased() {
    return written.entrySet().stream()
        .filter(entry ->
            store.get(entry.getKey()).filter(now -> isErased(entry.getValue(), now)).isPresent())
        .map(entry -> entry.getKey().namespace() + "/" + entry.getKey().name())
        .toList();
  }

  private static boolean isErased(JsonNode given, JsonNode stored) {
    if (given.at(CONDITIONS).isEmpty() || given.at(CONDITIONS).equals(stored.at(CONDITIONS))) {
      return false;
    }
    Claim then = Claim.fromTree(given);
    Claim now = Claim.fromTree(stored);
    // The natural order of conditions ignores their messages.
    return now.uid().equals(then.uid())
        && now.isBound()
        && !new TreeSet<>(now.health().conditions()).containsAll(then.health().conditions());
  }
}
