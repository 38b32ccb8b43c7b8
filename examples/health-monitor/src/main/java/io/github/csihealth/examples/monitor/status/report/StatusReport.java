package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.examples.monitor.status.inventory.VolumeEntry;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of {@code status}.
 *
 * @param items the conditions, oldest first
 * @param gaps what could not be determined, each with the next step
 * @param acceptedGaps the gaps whose causes the user has accepted
 * @param counts the selected objects by kind
 */
public record StatusReport(
    List<Condition> items,
    List<AffectedPod> affectedPods,
    List<DriverCoverage> drivers,
    List<Gap> gaps,
    List<Gap> acceptedGaps,
    List<VolumeEntry.Kept> keptVolumes,
    Map<String, Integer> counts) {

  public static StatusReport of(Snapshot snapshot, Scope scope) {
    Inventory objects = snapshot.objects();
    var selection = Selection.of(objects, scope);
    var agents = new NodeAgents(snapshot, scope);
    var conditions = new ConditionIndex(snapshot, scope, agents);
    var coverage = new Coverage(snapshot, scope, selection, conditions, agents);
    List<Condition> items = conditions.allOf(selection);
    List<AffectedPod> affected = AffectedPod.findAll(selection, conditions, objects, scope);
    List<Gap> gaps =
        new GapFinder(snapshot, scope, selection, conditions)
            .findAll(coverage, agents, items, affected);
    return new StatusReport(
        items,
        affected,
        coverage.drivers(),
        gaps.stream().filter(gap -> !scope.accepts(gap)).toList(),
        gaps.stream().filter(scope::accepts).toList(),
        findKeptVolumes(selection, objects, scope),
        countObjects(selection, snapshot, scope));
  }

  /**
   * Returns the PVs that replacements have kept. With a selector, only those whose new PVC is
   * selected.
   */
  private static List<VolumeEntry.Kept> findKeptVolumes(
      Selection selection, Inventory objects, Scope scope) {
    Stream<VolumeEntry.Kept> all = objects.volumes().all().flatMap(entry -> entry.kept().stream());
    return all.filter(kept -> scope.includes(kept.namespace()))
        .filter(kept -> scope.selector() == null || hasSelectedClaim(kept, selection, objects))
        .toList();
  }

  private static boolean hasSelectedClaim(
      VolumeEntry.Kept kept, Selection selection, Inventory objects) {
    Stream<ClaimEntry> claims = objects.claims().named(kept.namespace(), kept.pvc());
    return claims.anyMatch(selection.claims()::contains);
  }

  /** Counts the selected objects, except those of a kind that could not be listed in a cluster. */
  private static Map<String, Integer> countObjects(
      Selection selection, Snapshot snapshot, Scope scope) {
    Map<Kind, List<?>> selected =
        ImmutableMap.of(
            Kind.CLAIM, selection.claims(),
            Kind.POD, selection.pods(),
            Kind.NODE, selection.nodes());
    var counts = new LinkedHashMap<String, Integer>();
    for (Map.Entry<Kind, List<?>> entry : selected.entrySet()) {
      Kind kind = entry.getKey();
      boolean isUnlisted = snapshot.isLive() && !snapshot.kinds().contains(kind);
      if (scope.shows(kind) && !isUnlisted) {
        counts.put(kind.text(), entry.getValue().size());
      }
    }
    return counts;
  }

  public Set<VolumeHealthStatusType> severities() {
    return Stream.concat(items.stream(), affectedPods.stream().map(AffectedPod::worst))
        .map(Condition::severity)
        .collect(Collectors.toSet());
  }

  /**
   * Whether the reports differ in more than their counts and their coverage of drivers. Those two
   * change whenever a pod or a PVC is created or deleted.
   */
  public boolean differsFrom(StatusReport other) {
    return !items.equals(other.items)
        || !affectedPods.equals(other.affectedPods)
        || !gaps.equals(other.gaps)
        || !acceptedGaps.equals(other.acceptedGaps)
        || !keptVolumes.equals(other.keptVolumes);
  }
}
