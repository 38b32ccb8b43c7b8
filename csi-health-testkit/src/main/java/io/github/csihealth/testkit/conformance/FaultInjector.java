package io.github.csihealth.testkit.conformance;

/**
 * Injects real faults into the storage behind a driver, because most conformance rules need an
 * unhealthy volume. Implement the methods for the health that your driver reports: volumes, storage
 * backends or both. By default, each method throws {@link UnsupportedOperationException}, so the
 * suite does only what you have implemented.
 *
 * <p>A method must not return until the driver's next response will reflect the change. If a method
 * throws, the rule is {@link Verdict#INCONCLUSIVE}. Neither applies to a change during a
 * {@linkplain #disconnectBackend backend outage}.
 *
 * <p>If a method that makes a fault or an outage throws, the suite still calls the method that ends
 * it, in case it exists. It does not after an {@link UnsupportedOperationException}.
 *
 * <p>If you can, break and repair each volume independently. With an injector that affects several
 * volumes at once, or holds only one fault at a time, the rules that need independent volumes end
 * as {@link Verdict#WARN}. If the injector throws for a second fault, they are {@link
 * Verdict#NOT_CHECKED}.
 *
 * <p>Backend outages, {@link #deleteOnBackend} and {@link #cutDataPath} are optional. So is {@link
 * #degradeStorage}, if the driver also reports the health of volumes. Without such a method, the
 * rules that need it are {@link Verdict#NOT_ENABLED}.
 */
public interface FaultInjector {

  /**
   * Injects a fault that the driver reports for the volume until {@link #recoverVolume} is called.
   */
  default void degradeVolume(String volumeId) throws Exception {
    throw new UnsupportedOperationException("degradeVolume is not implemented");
  }

  /**
   * Removes the fault that {@link #degradeVolume} injected, so that the volume is healthy again.
   */
  default void recoverVolume(String volumeId) throws Exception {
    throw new UnsupportedOperationException("recoverVolume is not implemented");
  }

  /**
   * Injects a fault that the driver reports for its storage backend until {@link #recoverStorage}
   * is called.
   */
  default void degradeStorage() throws Exception {
    throw new UnsupportedOperationException("degradeStorage is not implemented");
  }

  /**
   * Removes the fault that {@link #degradeStorage} injected, so that the storage backend is healthy
   * again.
   */
  default void recoverStorage() throws Exception {
    throw new UnsupportedOperationException("recoverStorage is not implemented");
  }

  /**
   * Makes the backend from which the driver reads health unreachable until {@link
   * #reconnectBackend} is called, for example by blocking the storage API. The driver must keep
   * running, and injected faults must stay in place.
   *
   * <p>One rule injects and removes a fault during the outage. The driver cannot see that yet, so
   * those methods must return as soon as the storage has changed. If they cannot change it, they
   * must throw, and that rule is not enabled. The fault is then removed after the outage, in case
   * it exists.
   */
  default void disconnectBackend() throws Exception {
    throw new UnsupportedOperationException("disconnectBackend is not implemented");
  }

  /** Ends the outage that {@link #disconnectBackend} began. */
  default void reconnectBackend() throws Exception {
    throw new UnsupportedOperationException("reconnectBackend is not implemented");
  }

  /**
   * Deletes a volume on the storage backend without calling the driver, as an administrator might.
   * This is story 1 of KEP-1432. Leave the driver's own record of the volume in place.
   *
   * <p>The suite passes only a volume that it has created, never one of {@link
   * DriverConformance#volumes}. Afterwards, it calls DeleteVolume for the volume as usual.
   */
  default void deleteOnBackend(String volumeId) throws Exception {
    throw new UnsupportedOperationException("deleteOnBackend is not implemented");
  }

  /**
   * Cuts every connection through which the driver's node reads and writes its volumes, until
   * {@link #restoreDataPath} is called. This is story 2 of KEP-1432. Unlike with {@link
   * #disconnectBackend}, the volumes stop working on this node, so the node plugin must report them
   * as inaccessible, and the storage as unreachable.
   */
  default void cutDataPath() throws Exception {
    throw new UnsupportedOperationException("cutDataPath is not implemented");
  }

  /** Undoes {@link #cutDataPath}, so that the volumes work on the node again. */
  default void restoreDataPath() throws Exception {
    throw new UnsupportedOperationException("restoreDataPath is not implemented");
  }
}
