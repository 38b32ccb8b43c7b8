/** The storage backend that a controller under test polls. This package is not API. */
@NullMarked
package io.github.csihealth.testkit.internal.backend;

import org.jspecify.annotations.NullMarked;
