/**
 * An operator that stops a StatefulSet while one of its volumes is inaccessible.
 *
 * <p>Tests: {@code ScalerTest}, {@code FailureCheckTest}, {@code FlagsTest}, {@code
 * UncertainStateTest}, {@code UnlistedPodsTest}, {@code EventRecorderTest}, {@code
 * ScalerHistoryTest}, {@code ScalerRealTest} and {@code ControllerManagerRealTest}.
 */
@NullMarked
package io.github.csihealth.examples.scaler;

import org.jspecify.annotations.NullMarked;
