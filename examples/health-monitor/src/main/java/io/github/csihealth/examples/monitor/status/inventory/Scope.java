package io.github.csihealth.examples.monitor.status.inventory;

import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.Pod;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The options that select what {@code status} reports.
 *
 * @param namespace empty for all
 * @param selector null for all
 * @param heartbeatNamespaces where the Leases of monitors are trusted; empty for anywhere
 * @param acceptedCauses the causes of gaps that do not make the report incomplete
 */
public record Scope(
    String namespace,
    @Nullable LabelSelector selector,
    Set<String> heartbeatNamespaces,
    Set<Cause> acceptedCauses) {

  /** The value of {@link #namespace} that selects all namespaces. */
  public static final String ALL_NAMESPACES = "";

  /** Whether a gap does not make the report incomplete. */
  public boolean accepts(Gap gap) {
    return gap.cause() == Cause.JUST_STARTED || acceptedCauses.contains(gap.cause());
  }

  public boolean includes(String objectNamespace) {
    return namespace.isEmpty() || namespace.equals(objectNamespace);
  }

  public boolean matches(Map<String, String> labels) {
    return selector == null || selector.matches(labels);
  }

  /**
   * Whether a PVC stays unselected although its pod matches the selector. That is so if the pod
   * matches only because it lacks a label that the PVC has, as with {@code volume-health!=off}.
   */
  public boolean excludesClaimOfPod(ClaimEntry claim, Pod pod) {
    var combined = new HashMap<String, String>(claim.labels());
    combined.putAll(pod.labels());
    return matches(pod.labels()) && !matches(combined);
  }

  public boolean trusts(String leaseNamespace) {
    return heartbeatNamespaces.isEmpty() || heartbeatNamespaces.contains(leaseNamespace);
  }

  /** Whether the stored conditions of this kind are listed. Other kinds only add information. */
  public boolean shows(Kind kind) {
    if (kind == Kind.NODE) {
      return namespace.isEmpty() && selector == null;
    }
    return kind == Kind.CLAIM || kind == Kind.POD;
  }
}
