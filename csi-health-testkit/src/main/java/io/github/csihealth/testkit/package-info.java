/**
 * What tests of volume health need:
 *
 * <ul>
 *   <li>{@code driver}: a CSI driver whose health and faults the test sets
 *   <li>{@code apiserver}: a Kubernetes API server in memory
 *   <li>{@code junit}: both as parameters of JUnit tests, with a clock that the test moves
 *   <li>{@code arbitraries}: jqwik generators of health values
 *   <li>{@code assertions}: AssertJ assertions on them
 *   <li>{@code cluster}: random clusters and their histories, for properties with jqwik
 *   <li>{@code conformance}: rules for the health calls of CSI drivers
 * </ul>
 */
@NullMarked
package io.github.csihealth.testkit;

import org.jspecify.annotations.NullMarked;
