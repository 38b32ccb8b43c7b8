/**
 * JUnit base classes that find violations of KEP-1432 in your own code.
 *
 * <h2>Where to start</h2>
 *
 * <ul>
 *   <li>To test a controller, extend {@link ControllerContract}. Connect the controller to the
 *       {@link ContractEnvironment}, and return it as a {@link ControllerUnderTest}.
 *   <li>To test a pure function from stored health and a report to new health, extend {@link
 *       ReconcilerContract}.
 *   <li>To test a function that patches the health of a pod or a CSINode, extend {@link
 *       PodWriterContract} or {@link CsiNodeWriterContract}.
 *   <li>To enable or disable rules, or to change the timeout or the seed, use {@link
 *       ContractOptions}.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <p>{@link ContractRule} lists the rules that the contracts check.
 */
@NullMarked
package io.github.csihealth.testkit.contract;

import org.jspecify.annotations.NullMarked;
