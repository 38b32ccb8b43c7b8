/**
 * jqwik generators for health values. They need {@code net.jqwik:jqwik}, but not AssertJ.
 *
 * <h2>Where to start</h2>
 *
 * <ul>
 *   <li>To write a property, declare a {@code @ForAll} parameter of a type that {@link
 *       HealthArbitraries} lists. That class has an example, and the methods for custom generators.
 *   <li>To test how your code handles bad input, add {@link Invalid} to the parameter.
 *   <li>To get more partly unknown reports, add {@link WithFailedChecks}.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <p>{@link HealthArbitraries.VolumeUpdate} and {@link HealthArbitraries.StorageUpdate} pair a
 * stored status with the next report, as the input of a reconciler.
 */
@CheckReturnValue
@NullMarked
package io.github.csihealth.testkit.arbitraries;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
