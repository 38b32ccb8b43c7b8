/**
 * How the in-memory API server validates and normalizes objects, and which fields it drops. Not
 * API; may change in any release.
 *
 * <p>Tests: {@code StatusWriteTest}, {@code FeatureGateTest}, {@code UnusualRequestsTest} and
 * {@code DifferentialRealTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal.apiserver.rules;

import org.jspecify.annotations.NullMarked;
