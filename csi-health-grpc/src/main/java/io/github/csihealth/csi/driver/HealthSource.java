package io.github.csihealth.csi.driver;

/**
 * Supplies the health of a driver's volumes or storage backends to a {@link HealthService}. A
 * source may block, and must be thread-safe, because it is called concurrently for different
 * requests.
 *
 * <p>Keep each message within 128 bytes, because the service truncates a longer one. {@link
 * HealthService#volumes} has the rules for reasons and messages.
 *
 * @param <T> the type of the result, such as {@code Optional<VolumeHealthReport>} for one volume
 */
@FunctionalInterface
public interface HealthSource<T> {

  /**
   * Returns the current health of the volume, volumes or storage backends that the request is for.
   *
   * <p><b>Return each fault that you find as a condition, because an exception stores nothing.</b>
   * These faults often reach you as an error of your backend's client, which you must catch:
   *
   * <ul>
   *   <li>The backend does not have the volume. Return empty from {@link HealthService#volumes
   *       volumes}, and set {@link HealthService#createdVolumes createdVolumes}, so that the
   *       service reports a deleted volume.
   *   <li>The node cannot reach the backend. Return {@code STORAGE_UNREACHABLE} from {@link
   *       HealthService#storage storage}, and {@code INACCESSIBLE} from {@link
   *       HealthService#nodeVolumes nodeVolumes} for each volume that the node cannot use.
   * </ul>
   *
   * <p>If you cannot determine the health, as when the controller plugin cannot reach the backend's
   * API, throw an exception. That fails the RPC, and the caller keeps the last known health.
   *
   * <p>To choose the code and the description that the caller receives, throw gRPC's {@code
   * StatusException} or {@code StatusRuntimeException}, directly or as the cause of another
   * exception. Trailers are not sent. {@code UNIMPLEMENTED}, {@code UNKNOWN} and {@code OK} become
   * {@code INTERNAL}, because they could be read as a driver without health support, or as success.
   * A {@link java.util.concurrent.TimeoutException} that you throw directly gives {@code
   * DEADLINE_EXCEEDED}, as the service's own timeout does. For any other exception, the caller
   * receives {@code INTERNAL} and the name of the class of its root cause.
   *
   * @throws Exception if the health cannot be determined
   */
  T get(HealthRequest request) throws Exception;
}
