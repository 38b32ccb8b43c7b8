package io.github.csihealth.testkit.contract;

import com.google.common.base.Suppliers;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The ways in which a {@link CorrectController} gets reports. */
final class CorrectSource {

  private final ContractEnvironment env;
  private final Multiset<String> absences = HashMultiset.create();
  private final Supplier<Boolean> offersList = Suppliers.memoize(this::readListCapability);

  CorrectSource(ContractEnvironment env) {
    this.env = env;
  }

  /** Returns whether the driver offers a list. A failed call throws; a success is cached. */
  boolean offersList() {
    return offersList.get();
  }

  private boolean readListCapability() {
    return driver()
        .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance())
        .getCapabilitiesList()
        .stream()
        .anyMatch(each -> each.getRpc().getType() == RPC.Type.LIST_VOLUME_HEALTH);
  }

  /** A volume is healthy once two complete lists in a row have omitted it. */
  Map<String, VolumeHealthReport> list(Set<String> handles) {
    var reports = new HashMap<String, VolumeHealthReport>();
    String token = "";
    do {
      var page =
          driver()
              .controllerListVolumeHealth(
                  ControllerListVolumeHealthRequest.newBuilder().setStartingToken(token).build());
      page.getEntriesList()
          .forEach(entry -> reports.put(entry.getVolumeId(), HealthMapping.toReport(entry)));
      token = page.getNextToken();
    } while (!token.isEmpty());

    absences.addAll(handles); // One more for each volume.
    absences.removeAll(reports.keySet()); // Back to zero for the listed ones.
    for (String handle : handles) {
      if (absences.count(handle) >= 2) {
        reports.put(handle, VolumeHealthReport.HEALTHY);
      }
    }
    return reports;
  }

  VolumeHealthReport get(String handle) {
    var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(handle).build();
    return HealthMapping.toReport(driver().controllerGetVolumeHealth(request).getVolumeHealth());
  }

  Map<String, VolumeHealthReport> callVendor() throws IOException {
    return Maps.transformValues(env.vendorHealth(), VolumeHealthReport::of);
  }

  private ControllerGrpc.ControllerBlockingStub driver() {
    return ControllerGrpc.newBlockingStub(env.driverChannel())
        .withDeadlineAfter(1, TimeUnit.MINUTES);
  }
}
