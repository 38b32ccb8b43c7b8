/** The sidecar: waits for a CSI driver, and runs the runtime's health monitor beside it. */
@NullMarked
package io.github.csihealth.examples.monitor.sidecar;

import org.jspecify.annotations.NullMarked;
