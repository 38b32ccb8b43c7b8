/** Assertions on health values. They need {@code org.assertj:assertj-core}, but not jqwik. */
@NullMarked
package io.github.csihealth.testkit.assertions;

import org.jspecify.annotations.NullMarked;
