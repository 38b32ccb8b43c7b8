package io.github.csihealth.examples.monitor.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Splitter;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An Event in which the kubelet or the attach controller could not provide a volume of a pod.
 *
 * <p>Only the message shows that the volume is in use elsewhere. Kubernetes has these messages for
 * that, where the start of the first three differs between its versions:
 *
 * <ul>
 *   <li>{@code … for volume "pv" Volume is already used by pod(s) a, b} satisfies {@link
 *       #isUsedByAnotherPod} and {@link #isUsedBy}.
 *   <li>{@code … for volume "pv" Volume is already used by 1 pod(s) in different namespaces}
 *       satisfies {@link #isUsedByAnotherPod}, {@link #isUsedInAnotherNamespace} and {@link
 *       #isAwaitingDetach}.
 *   <li>{@code … for volume "pv" Volume is already exclusively attached to one node …} satisfies
 *       only {@link #isAwaitingDetach}.
 *   <li>{@code … volume uses the ReadWriteOncePod access mode and is already in use by another pod}
 *       satisfies only {@link #isUsedByAnotherPod}.
 * </ul>
 *
 * @param uid the pod's UID, or empty if the Event has none
 * @param version the Event's {@code resourceVersion}, by which failures are ordered
 */
public record MountFailure(String namespace, String pod, String uid, String message, long version) {
  private static final Set<String> REASONS =
      Set.of("FailedMount", "FailedAttachVolume", "FailedMapVolume");

  /**
   * Matches the message about a volume that other pods use. Group 1 has their names, separated by
   * commas.
   */
  private static final Pattern NAMED_USERS =
      Pattern.compile("\" Volume is already used by pod\\(s\\) ([^ ,]+(?:, [^ ,]+)*+)");

  /** Reads a mount failure; empty for any other Event. */
  public static Optional<MountFailure> fromEvent(JsonNode event) {
    // In events.k8s.io, "regarding" and "note" replace "involvedObject" and "message".
    JsonNode object = event.path(event.has("regarding") ? "regarding" : "involvedObject");
    if (!REASONS.contains(event.path("reason").asText())
        || !object.path("kind").asText().equals("Pod")) {
      return Optional.empty();
    }
    return Optional.of(
        new MountFailure(
            event.at("/metadata/namespace").asText(),
            object.path("name").asText(),
            object.path("uid").asText(""),
            event.path(event.hasNonNull("note") ? "note" : "message").asText(""),
            JsonFields.resourceVersionOf(event)));
  }

  /** Returns the latest failure that names this PV or inline volume. */
  public static Optional<MountFailure> latestOf(String volume, List<MountFailure> failures) {
    return failures.stream()
        .filter(failure -> failure.message.contains("for volume \"" + volume + "\""))
        .max(Comparator.comparingLong(MountFailure::version));
  }

  /**
   * Whether this Event only says that the kubelet has waited, while another Event names the cause.
   */
  public boolean isSummary() {
    return message.startsWith("Unable to attach or mount volumes");
  }

  /** Whether another pod, of any namespace, has the volume. */
  public boolean isUsedByAnotherPod() {
    return message.contains("\" Volume is already used by ")
        || message.contains("ReadWriteOncePod access mode and is already in use");
  }

  /**
   * Whether the volume must first be detached from another node, for a reason that the pods of this
   * namespace do not show: either no pod uses it there, or a pod of another namespace does.
   */
  public boolean isAwaitingDetach() {
    return message.contains("\" Volume is already exclusively attached")
        || isUsedInAnotherNamespace();
  }

  /** Whether a pod of another namespace has the volume. Kubernetes does not name that pod. */
  public boolean isUsedInAnotherNamespace() {
    return message.endsWith(" pod(s) in different namespaces");
  }

  /** Whether Kubernetes names this pod of the same namespace as a user of the volume. */
  public boolean isUsedBy(String podName) {
    Matcher users = NAMED_USERS.matcher(message);
    return users.find() && Splitter.on(", ").splitToList(users.group(1)).contains(podName);
  }
}
