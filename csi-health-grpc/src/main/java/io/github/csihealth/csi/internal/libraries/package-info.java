/**
 * Explains why an application's libraries cannot work. Not API.
 *
 * <p>Tests: {@code TransportsTest} and {@code LoopOfCausesTest}.
 */
@NullMarked
package io.github.csihealth.csi.internal.libraries;

import org.jspecify.annotations.NullMarked;
