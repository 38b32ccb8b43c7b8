/** Helpers that the testkit's packages share. Not API; may change in any release. */
@NullMarked
package io.github.csihealth.testkit.internal;

import org.jspecify.annotations.NullMarked;
