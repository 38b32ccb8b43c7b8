/**
 * An operator that replaces volumes that stay inaccessible.
 *
 * <p>Tests: {@code RemediatorTest}, {@code SafetyChecksTest}, {@code StaleHealthTest}, {@code
 * AnnotatedHealthTest}, {@code RejectedEventsTest}, {@code OtherOperatorsTest}, {@code
 * UserStoriesTest}, {@code RemediatorPropertyTest} and {@code RemediatorRealTest}.
 */
@NullMarked
package io.github.csihealth.examples.remediator;

import org.jspecify.annotations.NullMarked;
