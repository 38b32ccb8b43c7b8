package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Longs;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** An Event that {@code status} keeps. */
public sealed interface EventEntry {

  record OfHealth(AnnouncedHealth health) implements EventEntry {}

  /**
   * The kubelet or the attach controller could not provide a volume of a pod.
   *
   * @param isSummary whether it only says that the kubelet has waited, while another names the
   *     cause
   */
  record MountFailure(
      String namespace, String pod, String uid, String message, boolean isSummary, long version)
      implements EventEntry {
    private static final Set<String> REASONS =
        Set.of("FailedMount", "FailedAttachVolume", "FailedMapVolume");
  }

  static Optional<EventEntry> of(JsonNode json) {
    JsonNode object = json.path(json.has("regarding") ? "regarding" : "involvedObject");
    if (!MountFailure.REASONS.contains(json.path("reason").asText())
        || !object.path("kind").asText().equals("Pod")) {
      return AnnouncedHealth.fromEvent(json).map(OfHealth::new);
    }
    String message = json.path(json.hasNonNull("note") ? "note" : "message").asText("");
    return Optional.of(
        new MountFailure(
            json.at("/metadata/namespace").asText(),
            object.path("name").asText(),
            object.path("uid").asText(""),
            message,
            message.startsWith("Unable to attach or mount volumes"),
            Objects.requireNonNullElse(
                Longs.tryParse(json.at("/metadata/resourceVersion").asText()), 0L)));
  }
}
