/**
 * Sends the patches of a pod or CSINode writer, and compares the objects. Not API; may change in
 * any release.
 *
 * <p>Tests: {@code WriterContractTest} and {@code BrokenWritersTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal.writer;

import org.jspecify.annotations.NullMarked;
