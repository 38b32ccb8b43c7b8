/**
 * Adds volume health to a CSI driver.
 *
 * <h2>Entry points</h2>
 *
 * <ul>
 *   <li>To add the health RPCs to your driver's gRPC services, use {@link
 *       io.github.csihealth.csi.driver.HealthService}. It takes care of capabilities, timeouts,
 *       pagination and redaction. Its example shows how to report a deleted volume and an
 *       unreachable backend.
 *   <li>To supply the health, implement {@link io.github.csihealth.csi.driver.HealthSource},
 *       usually as a lambda. For a node plugin, {@code MountHealth} in {@code csi-health-mount} is
 *       a ready-made source.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <p>{@link io.github.csihealth.csi.driver.HealthRequest} is the request that a source receives.
 *
 * <h2>Advanced</h2>
 *
 * <p>If your own service classes implement the health RPCs, build their responses with {@link
 * io.github.csihealth.csi.driver.HealthResponses}.
 */
@CheckReturnValue
@NullMarked
package io.github.csihealth.csi.driver;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
