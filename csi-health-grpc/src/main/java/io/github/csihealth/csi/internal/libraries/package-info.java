/**
 * Explains why an application's libraries cannot work. Not API.
 *
 * <p>Tests: {@code TransportsTest}. {@code LoopOfCausesTest} is in csi-health-mount.
 */
@NullMarked
package io.github.csihealth.csi.internal.libraries;

import org.jspecify.annotations.NullMarked;
