package io.github.csihealth.testkit.conformance;

import io.grpc.Status;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** A storage system whose faults and outages the suite controls. A test's driver reads from it. */
class FakeBackend implements FaultInjector {

  /** The storage itself counts as a volume with this ID. */
  static final String STORAGE = "";

  private final Status errorInOutage;
  private final Set<String> faulty = new HashSet<>();
  private final Set<String> everRepaired = new HashSet<>();
  private final Set<String> alerts = new HashSet<>();
  private boolean isDisconnected;
  private int endedOutages;
  private int readsSinceChange;

  FakeBackend() {
    this(Status.UNAVAILABLE);
  }

  FakeBackend(Status errorInOutage) {
    this.errorInOutage = errorInOutage;
  }

  /** Returns whether the volume has a fault, or throws during an outage. */
  boolean read(String volumeId) {
    if (isDisconnected) {
      throw errorInOutage.asRuntimeException();
    }
    return faulty.contains(volumeId);
  }

  /** Like {@link #read}, but also puts the result into a driver's cache. */
  boolean readInto(Map<String, Boolean> cache, String volumeId) {
    cache.put(volumeId, read(volumeId));
    return cache.get(volumeId);
  }

  /** Counts a read, and returns its number since the last fault, repair or change of connection. */
  int countRead() {
    return ++readsSinceChange;
  }

  /** Unlike {@link #read}, this also works during an outage. */
  Set<String> faultyVolumes() {
    return Collections.unmodifiableSet(faulty);
  }

  Set<String> everRepairedVolumes() {
    return Collections.unmodifiableSet(everRepaired);
  }

  /** Alerts follow the faults and repairs, but miss those that happen during an outage. */
  boolean hasAlert(String volumeId) {
    return alerts.contains(volumeId);
  }

  void raiseAlert(String volumeId) {
    alerts.add(volumeId);
  }

  boolean isDisconnected() {
    return isDisconnected;
  }

  int endedOutages() {
    return endedOutages;
  }

  @Override
  public void degradeVolume(String volumeId) {
    faulty.add(volumeId);
    if (!isDisconnected) {
      alerts.add(volumeId);
    }
    readsSinceChange = 0;
  }

  @Override
  public void recoverVolume(String volumeId) {
    faulty.remove(volumeId);
    if (!isDisconnected) {
      alerts.remove(volumeId);
    }
    everRepaired.add(volumeId);
    readsSinceChange = 0;
  }

  @Override
  public void degradeStorage() {
    degradeVolume(STORAGE);
  }

  @Override
  public void recoverStorage() {
    recoverVolume(STORAGE);
  }

  @Override
  public void disconnectBackend() {
    isDisconnected = true;
    readsSinceChange = 0;
  }

  @Override
  public void reconnectBackend() {
    isDisconnected = false;
    endedOutages++;
    readsSinceChange = 0;
  }
}
