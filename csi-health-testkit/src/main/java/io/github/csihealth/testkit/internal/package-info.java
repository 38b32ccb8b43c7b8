/** Shared by the testkit's packages. It is no API. */
@NullMarked
package io.github.csihealth.testkit.internal;

import org.jspecify.annotations.NullMarked;
