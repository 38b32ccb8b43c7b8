package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.FluentIterable;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks which volumes the driver should know. Only for these does {@code NOT_FOUND} suggest a
 * deletion, because any other volume may belong to another node's controller.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A <i>central</i> controller knows every polled volume. A <i>per-node</i> controller knows
 *       only the volumes of its node.
 *   <li>The legacy {@code ListVolumes} should include every volume. A <i>health list</i>, from
 *       {@code ControllerListVolumeHealth}, may omit the healthy ones.
 *   <li>A volume was <i>seen</i> if this controller is known to have had it: a complete list has
 *       included it, or in some cases its own call has succeeded; see {@link #recordFound}.
 * </ul>
 */
final class ExpectedVolumes {

  /** The last complete list. */
  private ListResult lastList = ListResult.EMPTY;

  /** The volumes that were seen, but are not in the last list. */
  private final Set<String> seenOutsideLastList = new HashSet<>();

  /**
   * The volumes that exist although a central controller's {@code ListVolumes} has never included
   * them. While there are any, that list is known to be incomplete, or to use other IDs.
   */
  private final Set<String> neverListed = new HashSet<>();

  /** Whether the last list came from a central controller, and seems to use the volume handles. */
  private boolean hasUsableCentralList;

  /** Returns whether the driver has had this volume, or is expected to know every volume. */
  boolean shouldExist(String volume) {
    return wasSeen(volume) || isExpectedToKnowAllVolumes();
  }

  /**
   * Returns whether the driver should know even the volumes that were never seen. That takes a
   * central controller whose list is not known to leave out volumes that exist.
   */
  private boolean isExpectedToKnowAllVolumes() {
    return hasUsableCentralList && neverListed.isEmpty();
  }

  private boolean wasSeen(String volume) {
    return lastList.includes(volume) || seenOutsideLastList.contains(volume);
  }

  /** Forgets the volumes that are no longer polled. */
  void retainOnly(FluentIterable<String> polled) {
    removeUnpolled(polled, seenOutsideLastList);
    removeUnpolled(polled, neverListed);
  }

  /** Removes the volumes that are not polled from the tracked ones. */
  static void removeUnpolled(FluentIterable<String> polled, Set<String> tracked) {
    if (!tracked.isEmpty()) {
      // Filter first, so that only the tracked volumes are copied, not all polled ones.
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
    seenOutsideLastList.addAll(dropped);
    lastList = list;
    seenOutsideLastList.removeIf(list::includes);
    neverListed.removeIf(list::includes);
    hasUsableCentralList = driver.isCentral() && !usesOtherIds(list, polled, driver);
    return dropped;
  }

  /** Returns the polled volumes that {@link #lastList} includes, and the new list omits. */
  private List<String> droppedBy(ListResult list, FluentIterable<String> polled) {
    if (list.hasSameVolumesAs(lastList)) {
      return List.of();
    }
    return polled.filter(volume -> lastList.includes(volume) && !list.includes(volume)).toList();
  }

  /**
   * Returns whether {@code ListVolumes} seems to name volumes by something other than their
   * handles: it has entries, but none of them is a polled volume.
   */
  private static boolean usesOtherIds(
      ListResult list, FluentIterable<String> polled, ControllerFeatures driver) {
    return driver.listsAllVolumes() && !list.isEmpty() && !polled.anyMatch(list::includes);
  }

  /**
   * Records the volumes whose own call succeeded. For a volume that was not seen before, the effect
   * depends on the driver:
   *
   * <ul>
   *   <li>Central, with {@code ListVolumes}: the volume is recorded as never listed, because the
   *       list should have included it.
   *   <li>Central, with a health list: none. The driver is expected to know every volume anyway.
   *   <li>Per node, with {@code ListVolumes}: none. The volume counts as seen only once it has been
   *       listed, because otherwise its omission from the list would prove nothing.
   *   <li>Per node, with a health list: the volume counts as seen. That list omits healthy volumes,
   *       so only the call shows that this controller has the volume.
   * </ul>
   */
  void recordFound(Set<String> volumes, ControllerFeatures driver) {
    for (String volume : volumes) {
      if (wasSeen(volume)) {
        continue;
      }
      if (driver.isCentral() && driver.listsAllVolumes()) {
        neverListed.add(volume);
      } else if (!driver.isCentral() && !driver.listsAllVolumes()) {
        seenOutsideLastList.add(volume);
      }
    }
  }
}
