/**
 * The histories that a controller is tested with, and their steps. This package is not API.
 *
 * <p>Tests: {@code StepTest}, {@code ScenariosTest}, {@code StatusBugsTest} and {@code
 * HistoryShrinkingTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal.history;

import org.jspecify.annotations.NullMarked;
