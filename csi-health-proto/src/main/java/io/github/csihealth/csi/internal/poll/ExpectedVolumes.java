package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.FluentIterable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks which volumes the driver should know. Only for these does {@code NOT_FOUND} suggest a
 * deletion, because any other volume may belong to another node's controller.
 */
final class ExpectedVolumes {

  /** The last complete list. */
  private ListResult lastList = ListResult.EMPTY;

  /** The volumes that the driver is known to have had, besides those in the last list. */
  private final Set<String> seen = new HashSet<>();

  /**
   * The volumes that exist although a central controller's {@code ListVolumes} has never included
   * them. While there are any, that list is known to be incomplete, or to use other IDs.
   */
  private final Set<String> neverListed = new HashSet<>();

  /** Whether the last list came from a central controller, and seems to use the volume handles. */
  private boolean listCoversAllVolumes;

  /** Returns whether the driver has had this volume, or is expected to know every volume. */
  boolean shouldExist(String volume) {
    return wasSeen(volume) || (listCoversAllVolumes && neverListed.isEmpty());
  }

  private boolean wasSeen(String volume) {
    return lastList.includes(volume) || seen.contains(volume);
  }

  /** Forgets the volumes that are no longer polled. */
  void retainOnly(FluentIterable<String> polled) {
    retainOnly(polled, seen);
    retainOnly(polled, neverListed);
  }

  private static void retainOnly(FluentIterable<String> polled, Set<String> tracked) {
    if (!tracked.isEmpty()) {
      tracked.retainAll(polled.filter(tracked::contains).toSet());
    }
  }

  /**
   * Records a complete list.
   *
   * @return the polled volumes that the previous list included, and this one omits
   */
  List<String> recordList(
      FluentIterable<String> polled, ListResult list, ControllerFeatures driver) {
    List<String> dropped = droppedBy(list, polled);
    seen.addAll(dropped);
    lastList = list;
    seen.removeIf(list::includes);
    neverListed.removeIf(list::includes);
    listCoversAllVolumes = driver.isCentral() && !usesOtherIds(list, polled, driver);
    return dropped;
  }

  private List<String> droppedBy(ListResult list, FluentIterable<String> polled) {
    if (list.hasSameVolumesAs(lastList)) {
      return List.of();
    }
    var dropped = new ArrayList<String>();
    for (String volume : polled) {
      if (lastList.includes(volume) && !list.includes(volume)) {
        dropped.add(volume);
      }
    }
    return dropped;
  }

  /** Returns whether a list of all volumes has entries, but none for a polled volume's handle. */
  private static boolean usesOtherIds(
      ListResult list, FluentIterable<String> polled, ControllerFeatures driver) {
    return driver.listsAllVolumes() && !list.isEmpty() && !polled.anyMatch(list::includes);
  }

  /**
   * Records the volumes whose own call succeeded. Two kinds of driver need no such record. A
   * central controller with a health list is expected to know every volume anyway. For a per-node
   * controller with {@code ListVolumes}, a volume counts as seen only once it has been listed,
   * because otherwise its omission from the list would prove nothing.
   */
  void recordFound(Set<String> volumes, ControllerFeatures driver) {
    for (String volume : volumes) {
      if (wasSeen(volume)) {
        continue;
      }
      if (driver.isCentral() && driver.listsAllVolumes()) {
        // The list should have included this volume.
        neverListed.add(volume);
      } else if (!driver.isCentral() && !driver.listsAllVolumes()) {
        // A health list omits healthy volumes, so only the call shows that this controller has it.
        seen.add(volume);
      }
    }
  }
}
