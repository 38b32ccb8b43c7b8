package io.github.csihealth.testkit.apiserver.real;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.store.MergePatch;
import java.util.List;
import java.util.Random;

/** Makes up Events, most of them with a fault or two. The same seed makes the same Events. */
final class RandomEvents {
  private static final String CORE =
      """
      {'metadata': {'name': 'NAME'}, 'type': 'Warning', 'reason': 'VolumeHealthAbnormal',
       'involvedObject': {'kind': 'PersistentVolumeClaim', 'namespace': 'shop', 'name': 'data'},
       'message': 'm', 'action': 'Checked', 'eventTime': '2026-01-01T00:00:00.000001Z',
       'reportingComponent': 'example.com/monitor', 'reportingInstance': 'monitor-0'}
      """;

  private static final String OLD =
      """
      {'metadata': {'name': 'NAME'}, 'type': 'Warning', 'reason': 'VolumeHealthAbnormal',
       'involvedObject': {'kind': 'PersistentVolumeClaim', 'namespace': 'shop', 'name': 'data'},
       'message': 'm', 'source': {'component': 'monitor'}, 'count': 1,
       'firstTimestamp': '2026-01-01T00:00:00Z', 'lastTimestamp': '2026-01-01T00:00:00Z'}
      """;

  /** A change, as a merge patch; {@code LONG} stands for more than any limit. */
  private static final List<String> CHANGES =
      List.of(
          "{'involvedObject': null}",
          "{'involvedObject': {'namespace': 'other'}}",
          "{'involvedObject': {'namespace': null}}",
          "{'type': 'Odd'}",
          "{'type': null}",
          "{'reason': null}",
          "{'reason': 'LONG'}",
          "{'message': 'LONG'}",
          "{'message': null}",
          "{'action': null}",
          "{'action': 'LONG'}",
          "{'eventTime': null}",
          "{'eventTime': '2026-01-01T00:00:00Z'}",
          "{'eventTime': '2026-01-01T00:00:00.000001+01:00'}",
          "{'reportingComponent': null}",
          "{'reportingComponent': 'a b'}",
          "{'reportingInstance': null}",
          "{'reportingInstance': 'LONG'}",
          "{'series': {'count': 2, 'lastObservedTime': '2026-01-01T00:00:00.000001Z'}}",
          "{'series': {'count': 1}}",
          "{'count': 3}",
          "{'source': {'host': 'n-1'}}",
          "{'firstTimestamp': '2026-01-01T00:00:00Z'}",
          "{'lastTimestamp': '2026-01-01T00:00:00Z'}",
          "{'metadata': {'labels': {'a': 'b'}}}");

  private final Random random;

  RandomEvents(long seed) {
    random = new Random(seed);
  }

  boolean isNewGroup() {
    return random.nextBoolean();
  }

  /** A new event for the core group. */
  ObjectNode next(String name) {
    JsonNode event = json((random.nextInt(3) == 0 ? OLD : CORE).replace("NAME", name));
    for (int faults = random.nextInt(3); faults > 0; faults--) {
      event = MergePatch.apply(event, change());
    }
    return (ObjectNode) event;
  }

  JsonNode change() {
    return json(CHANGES.get(random.nextInt(CHANGES.size())).replace("LONG", "x".repeat(1025)));
  }

  private static JsonNode json(String text) {
    return Rest.json(text.replace('\'', '"'));
  }
}
