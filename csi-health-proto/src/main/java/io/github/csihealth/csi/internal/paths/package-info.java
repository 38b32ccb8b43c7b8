/** The rule on absolute paths, which endpoints and volume paths share. Not API. */
@NullMarked
package io.github.csihealth.csi.internal.paths;

import org.jspecify.annotations.NullMarked;
