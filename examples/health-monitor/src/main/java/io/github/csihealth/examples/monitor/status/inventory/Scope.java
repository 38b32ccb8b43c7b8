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

  public boolean accepts(Gap gap) {
    if (gap.cause() == Cause.IN_TREE && acceptedCauses.contains(Cause.NOT_CSI)) {
      return true; // Scripts for earlier releases accept these PVs under that cause.
    }
    return gap.cause() == Cause.JUST_STARTED || acceptedCauses.contains(gap.cause());
  }

  public boolean includes(String objectNamespace) {
    return namespace.isEmpty() || namespace.equals(objectNamespace);
  }

  public boolean matches(Map<String, String> labels) {
    return selector == null || selector.matches(labels);
  }

  /**
   * Whether the pod matches the selector only because it lacks a label that its PVC has, as with
   * {@code volume-health!=off}.
   */
  public boolean excludes(ClaimEntry claim, Pod pod) {
    var combined = new HashMap<String, String>(claim.labels());
    combined.putAll(pod.labels());
    return matches(pod.labels()) && !matches(combined);
  }

  public boolean trusts(String leaseNamespace) {
    return heartbeatNamespaces.isEmpty() || heartbeatNamespaces.contains(leaseNamespace);
  }

  /** Whether the stored conditions of this kind are listed. Other kinds only add information. */
  public boolean shows(Kind kind) {
    return kind == Kind.CLAIM
        || kind == Kind.POD
        || (kind == Kind.NODE && namespace.isEmpty() && selector == null);
  }
}
