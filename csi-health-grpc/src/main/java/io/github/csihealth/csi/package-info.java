/**
 * Polls a Container Storage Interface (CSI) driver for volume health.
 *
 * <h2>Entry points</h2>
 *
 * <ul>
 *   <li>To poll a driver's controller plugin, use {@link io.github.csihealth.csi.HealthPoller}. If
 *       you also want to write the results to PersistentVolumeClaims (PVCs), use {@code
 *       HealthMonitor} with a {@code CsiSource} instead. Both are in {@code csi-health-runtime},
 *       and run the poller for you.
 *   <li>To poll a driver's node plugin, use {@link io.github.csihealth.csi.NodeHealthPoller}.
 *   <li>To log a CSI message or an error without its secrets, use {@link
 *       io.github.csihealth.csi.RedactedText}.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <p>{@link io.github.csihealth.csi.NodeHealthPoller.Volume} and {@link
 * io.github.csihealth.csi.NodeHealthPoller.Result} are the input and the output of a node poll.
 *
 * <h2>Advanced</h2>
 *
 * <p>{@link io.github.csihealth.csi.HealthMapping} converts between CSI messages and health
 * reports. You need it only if you call the health RPCs without a poller, or build their messages
 * by hand.
 *
 * <h2>Related packages</h2>
 *
 * <p>To add health to a driver, see {@link io.github.csihealth.csi.driver}. To check mounts, use
 * {@code csi-health-mount}. To connect to a driver's socket, see {@link
 * io.github.csihealth.csi.unix}. The classes generated from {@code csi.proto} are in {@code
 * csi-health-proto}.
 */
@NullMarked
package io.github.csihealth.csi;

import org.jspecify.annotations.NullMarked;
