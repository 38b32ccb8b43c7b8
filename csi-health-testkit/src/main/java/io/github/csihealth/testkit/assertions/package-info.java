/**
 * AssertJ assertions on health. They need {@code org.assertj:assertj-core}, but not jqwik.
 *
 * <h2>Where to start</h2>
 *
 * <p>To assert on a health value, a Kubernetes object, a CSI response or a fake, statically import
 * {@code assertThat} from {@link HealthAssertions}.
 *
 * <h2>Assertion types</h2>
 *
 * <p>{@code assertThat} returns these types; you do not create them yourself.
 *
 * <ul>
 *   <li>Health: {@link HealthAssert} for one volume or storage backend, {@link HealthGroupAssert}
 *       for several, and {@link HealthConditionAssert} for one condition.
 *   <li>Reconciliation: {@link PlanAssert}.
 *   <li>Fakes: {@link ServerAssert} and {@link ClusterAssert}.
 * </ul>
 */
@NullMarked
package io.github.csihealth.testkit.assertions;

import org.jspecify.annotations.NullMarked;
