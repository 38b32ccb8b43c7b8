/** Detects the informers of a controller under test. This package is not API. */
@NullMarked
package io.github.csihealth.testkit.internal.informer;

import org.jspecify.annotations.NullMarked;
