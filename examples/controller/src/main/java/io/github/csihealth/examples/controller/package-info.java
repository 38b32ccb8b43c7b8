/**
 * Three controllers and a driver that write health from a storage vendor's REST API to PVCs.
 *
 * <p>Tests: {@code ControllersTest}, {@code ClientControllersTest}, {@code StandbyReconcilerTest},
 * {@code OperatorWithMonitorTest}, {@code SelfMonitoringDriverTest} and {@code VendorApiTest}.
 */
@NullMarked
package io.github.csihealth.examples.controller;

import org.jspecify.annotations.NullMarked;
