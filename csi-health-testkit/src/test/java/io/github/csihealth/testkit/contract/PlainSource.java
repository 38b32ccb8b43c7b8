package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ControllerBug.ADDS_UP_ABSENCES;
import static io.github.csihealth.testkit.contract.ControllerBug.ANY_GET_IS_A_RECOVERY;
import static io.github.csihealth.testkit.contract.ControllerBug.ASSUMES_LIST_IF_CAPABILITIES_FAIL;
import static io.github.csihealth.testkit.contract.ControllerBug.A_FAILED_LIST_IS_AN_ABSENCE;
import static io.github.csihealth.testkit.contract.ControllerBug.CLEARS_AT_ONCE;
import static io.github.csihealth.testkit.contract.ControllerBug.CLEARS_ONLY_IF_ALL_RECOVER;
import static io.github.csihealth.testkit.contract.ControllerBug.CLEARS_WHAT_A_VENDOR_OMITS;
import static io.github.csihealth.testkit.contract.ControllerBug.CONFIRMS_AN_ABSENCE_BY_NOT_FOUND;
import static io.github.csihealth.testkit.contract.ControllerBug.CONFIRMS_ONLY_BY_GET;
import static io.github.csihealth.testkit.contract.ControllerBug.COUNTS_ALL_VOLUMES_TOGETHER;
import static io.github.csihealth.testkit.contract.ControllerBug.COUNTS_ONCE_PER_PVC;
import static io.github.csihealth.testkit.contract.ControllerBug.IGNORES_HEALTHY_ENTRIES;
import static io.github.csihealth.testkit.contract.ControllerBug.ONLY_LISTS;
import static io.github.csihealth.testkit.contract.ControllerBug.STARTS_WITH_ONE_ABSENCE;
import static io.github.csihealth.testkit.contract.ControllerBug.TRUSTS_A_LIST_WITH_ENTRIES;
import static io.github.csihealth.testkit.contract.ControllerBug.UNIMPLEMENTED_GET_IS_A_RECOVERY;
import static io.github.csihealth.testkit.contract.ControllerBug.USES_PARTIAL_LIST_OF_A_RETRY;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The step in which a {@link PlainController} determines the health of a volume. It lists if the
 * driver offers that, and a volume is healthy once two lists in a row have omitted it.
 */
final class PlainSource {

  private static final int ABSENCES_OF_A_RECOVERY = 2;
  private static final VolumeHealth HEALTHY = VolumeHealth.getDefaultInstance();

  private final ContractEnvironment env;
  private final Set<ControllerBug> bugs;
  private final PlainLister lister;
  private final PlainGetter getter;
  private final boolean usesList;
  private final Multiset<String> absences = HashMultiset.create();

  /** Several PVCs may share a handle, whose absence must count only once in a poll. */
  private final Set<String> countedInThisPoll = new HashSet<>();

  private Map<String, VolumeHealth> listed = Map.of();

  // Only bugs depend on these fields.
  private int completeLists;
  private int listsInARowThatLostAVolume;

  PlainSource(ContractEnvironment env, Set<ControllerBug> bugs) {
    this.env = env;
    this.bugs = bugs;
    var driver = ControllerGrpc.newBlockingStub(env.driverChannel());
    lister = new PlainLister(driver, bugs, this::onFailedList);
    getter = new PlainGetter(driver, bugs);
    usesList = bugs.contains(ONLY_LISTS) || offersList(driver);
  }

  private boolean offersList(ControllerGrpc.ControllerBlockingStub driver) {
    try {
      return driver
          .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance())
          .getCapabilitiesList()
          .stream()
          .anyMatch(each -> each.getRpc().getType() == RPC.Type.LIST_VOLUME_HEALTH);
    } catch (StatusRuntimeException e) {
      if (bugs.contains(ASSUMES_LIST_IF_CAPABILITIES_FAIL)) {
        return true;
      }
      throw e;
    }
  }

  /** Reads the list for this poll, or throws. */
  void beginPoll() throws IOException {
    Set<String> listedBefore = listed.keySet();
    if (bugs.contains(CLEARS_WHAT_A_VENDOR_OMITS)) {
      listed = listOfVendor();
    } else if (usesList) {
      listed = lister.list();
    }
    countedInThisPoll.clear();
    completeLists++;
    boolean hasLostAVolume = !listed.keySet().containsAll(listedBefore);
    listsInARowThatLostAVolume = hasLostAVolume ? listsInARowThatLostAVolume + 1 : 0;
  }

  private void onFailedList() {
    if (bugs.contains(A_FAILED_LIST_IS_AN_ABSENCE)) {
      absences.addAll(listed.keySet());
    }
    if (bugs.contains(USES_PARTIAL_LIST_OF_A_RETRY)) {
      // This is only caution. The bug itself is in PlainLister.
      absences.clear();
    }
  }

  /** Returns nothing if this poll cannot tell. */
  Optional<VolumeHealth> determineHealth(String handle) {
    if (!usesList) {
      return getter.get(handle);
    }
    return listed.containsKey(handle) ? healthOfListed(handle) : healthOfUnlisted(handle);
  }

  /** Also resets the count of the volume's absences. */
  private Optional<VolumeHealth> healthOfListed(String handle) {
    if (!bugs.contains(ADDS_UP_ABSENCES)) {
      absences.setCount(handle, 0);
    }
    VolumeHealth health = listed.get(handle);
    if (bugs.contains(IGNORES_HEALTHY_ENTRIES) && health.getHealthStatusesCount() == 0) {
      return Optional.empty();
    }
    return Optional.of(health);
  }

  /** Counts the absence, unless a bug decides in another way. */
  private Optional<VolumeHealth> healthOfUnlisted(String handle) {
    if (bugs.contains(CONFIRMS_AN_ABSENCE_BY_NOT_FOUND)) {
      return getter.get(handle, /* takenForHealthy...= */ Status.Code.NOT_FOUND);
    }
    if (bugs.contains(UNIMPLEMENTED_GET_IS_A_RECOVERY)) {
      return getter.get(handle, /* takenForHealthy...= */ Status.Code.UNIMPLEMENTED);
    }
    if (bugs.contains(CONFIRMS_ONLY_BY_GET)) {
      return getter.get(handle);
    }
    if (bugs.contains(USES_PARTIAL_LIST_OF_A_RETRY) && getter.isImplemented(handle)) {
      // Get corrects what a partial list omits, so this bug shows only for a driver without Get.
      return getter.get(handle);
    }
    if (bugs.contains(CLEARS_ONLY_IF_ALL_RECOVER) && !listed.isEmpty()) {
      return Optional.empty();
    }
    if (countedInThisPoll.add(handle) || bugs.contains(COUNTS_ONCE_PER_PVC)) {
      absences.add(handle);
    }
    boolean hasRecovered =
        absences.count(handle) >= ABSENCES_OF_A_RECOVERY || aBugClearsEarly(handle);
    return hasRecovered ? Optional.of(HEALTHY) : Optional.empty();
  }

  private boolean aBugClearsEarly(String handle) {
    return bugs.contains(CLEARS_AT_ONCE)
        || bugs.contains(CLEARS_WHAT_A_VENDOR_OMITS)
        || (bugs.contains(TRUSTS_A_LIST_WITH_ENTRIES) && !listed.isEmpty())
        || (bugs.contains(ANY_GET_IS_A_RECOVERY) && getter.get(handle).isPresent())
        || (bugs.contains(COUNTS_ALL_VOLUMES_TOGETHER)
            && listsInARowThatLostAVolume >= ABSENCES_OF_A_RECOVERY)
        || (bugs.contains(STARTS_WITH_ONE_ABSENCE) && completeLists == 1);
  }

  private Map<String, VolumeHealth> listOfVendor() throws IOException {
    return Maps.transformValues(
        env.vendorHealth(),
        conditions ->
            FakeDriver.health(
                /* volumeId= */ "",
                conditions.stream()
                    .map(each -> FakeDriver.entry(csiStatusOf(each), each.reason(), each.message()))
                    .toArray(VolumeHealth.VolumeHealthEntry[]::new)));
  }

  private static int csiStatusOf(VolumeHealthCondition condition) {
    return condition.isKnown()
        ? VolumeHealthErrorType.valueOf(condition.status().name()).getNumber()
        : VolumeHealthErrorType.UNKNOWN_VOLUME_HEALTH_TYPE_VALUE;
  }
}
