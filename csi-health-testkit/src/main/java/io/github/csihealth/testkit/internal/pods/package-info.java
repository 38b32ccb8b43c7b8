/**
 * The parts of realistic pods, for generators and contracts. Not API; may change in any release.
 *
 * <p>Tests: {@code RealisticObjectsTest} and {@code BrokenWritersTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal.pods;

import org.jspecify.annotations.NullMarked;
