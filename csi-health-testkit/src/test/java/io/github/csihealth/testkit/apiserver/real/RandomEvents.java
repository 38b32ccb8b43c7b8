package io.github.csihealth.testkit.apiserver.real;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.store.MergePatch;
import java.util.List;

/** Generates Events with up to two changes, which may be invalid. A seed repeats them. */
final class RandomEvents {
  private static final String WITH_EVENT_TIME =
      """
      {'metadata': {'name': 'NAME'}, 'type': 'Warning', 'reason': 'VolumeHealthAbnormal',
       'involvedObject': {'kind': 'PersistentVolumeClaim', 'namespace': 'shop', 'name': 'data'},
       'message': 'm', 'action': 'Checked', 'eventTime': '2026-01-01T00:00:00.000001Z',
       'reportingComponent': 'example.com/monitor', 'reportingInstance': 'monitor-0'}
      """;

  private static final String WITH_LEGACY_TIMES =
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

  private final Dice dice;

  RandomEvents(long seed) {
    dice = new Dice(seed);
  }

  /** Whether to send the Event to events.k8s.io instead of the core group. */
  boolean nextUsesNewGroup() {
    return dice.coinFlip();
  }

  /** A new event for the core group. */
  ObjectNode nextEvent(String name) {
    JsonNode event =
        json((dice.oneIn(3) ? WITH_LEGACY_TIMES : WITH_EVENT_TIME).replace("NAME", name));
    for (int changes = dice.below(3); changes > 0; changes--) {
      event = MergePatch.apply(event, nextChange());
    }
    return (ObjectNode) event;
  }

  JsonNode nextChange() {
    return json(dice.oneOf(CHANGES).replace("LONG", "x".repeat(1025)));
  }

  private static JsonNode json(String text) {
    return Rest.json(text.replace('\'', '"'));
  }
}
