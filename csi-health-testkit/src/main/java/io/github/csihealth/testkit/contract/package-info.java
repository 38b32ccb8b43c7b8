/**
 * JUnit tests that find violations of KEP-1432 in your own code. Extend {@link
 * io.github.csihealth.testkit.contract.ControllerContract} for a controller, or {@link
 * io.github.csihealth.testkit.contract.ReconcilerContract} for a pure function.
 */
@NullMarked
package io.github.csihealth.testkit.contract;

import org.jspecify.annotations.NullMarked;
