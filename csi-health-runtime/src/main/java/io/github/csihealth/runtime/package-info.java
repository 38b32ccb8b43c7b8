/**
 * Writes and reads volume health through your Kubernetes client. Start with {@link
 * io.github.csihealth.runtime.HealthMonitor} to write it, or {@link
 * io.github.csihealth.runtime.HealthWatcher} to act on it.
 *
 * <p>This package does the I/O: watches, requests, leader election and lifecycle. All rules about
 * health are in {@link io.github.csihealth.reconcile}. fabric8, the official Kubernetes client,
 * {@code csi-health-proto} and Micrometer are optional: add those that you use to your build.
 */
@NullMarked
package io.github.csihealth.runtime;

import org.jspecify.annotations.NullMarked;
