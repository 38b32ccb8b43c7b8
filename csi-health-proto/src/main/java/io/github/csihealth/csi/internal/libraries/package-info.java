/** Explains why an application's libraries cannot work. Not API. */
@NullMarked
package io.github.csihealth.csi.internal.libraries;

import org.jspecify.annotations.NullMarked;
