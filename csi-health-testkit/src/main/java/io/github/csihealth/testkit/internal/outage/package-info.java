/**
 * The outages that a controller under test has to survive. This package is not API.
 *
 * <p>Tests: {@code BrokenControllersTest}, {@code FailureAdviceTest} and {@code
 * CautiousControllersTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal.outage;

import org.jspecify.annotations.NullMarked;
