/**
 * Runs a volume health controller on your Kubernetes client. Start with {@link
 * io.github.csihealth.runtime.HealthMonitor}.
 *
 * <p>This package does the I/O: watches, requests, leader election and lifecycle. All rules about
 * health are in {@link io.github.csihealth.reconcile}. fabric8, the official Kubernetes client,
 * {@code csi-health-proto} and Micrometer are optional: add those that you use to your build.
 */
@NullMarked
package io.github.csihealth.runtime;

import org.jspecify.annotations.NullMarked;
