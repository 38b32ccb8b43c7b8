/** Generators of health values. They need {@code net.jqwik:jqwik}, but not AssertJ. */
@NullMarked
package io.github.csihealth.testkit.arbitraries;

import org.jspecify.annotations.NullMarked;
