package io.github.csihealth.testkit.contract;

import io.github.csihealth.testkit.contract.Violation.Symptom;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Holds the current instance of the controller under test, and starts, stops and restarts it. Only
 * the test's thread uses this class.
 */
final class ControllerLifecycle {
  private final Callable<ControllerUnderTest> starter;

  /** Null while the controller is stopped. */
  private @Nullable ControllerUnderTest controller;

  private boolean restartsAfterExit;

  ControllerLifecycle(Callable<ControllerUnderTest> starter) {
    this.starter = starter;
  }

  /** Whether the controller was launched and not stopped since. It may have exited by itself. */
  boolean isLaunched() {
    return controller != null;
  }

  /** Starts the controller, unless it is already launched. */
  void launch() throws Exception {
    if (controller != null) {
      return;
    }
    try {
      controller = Objects.requireNonNull(starter.call(), "start returned null");
    } catch (Exception e) {
      if (!restartsAfterExit || e instanceof InterruptedException) {
        throw e;
      }
      controller = ControllerUnderTest.failedToStart(e);
    }
  }

  void stop() throws Exception {
    ControllerUnderTest stopping = controller;
    controller = null;
    if (stopping != null) {
      stopping.close();
    }
  }

  /** Sets whether a controller that exits or fails to start is started again, or breaks a rule. */
  void setRestartsAfterExit(boolean restarts) {
    restartsAfterExit = restarts;
  }

  /**
   * If the controller has exited, restarts it if that is allowed, or else blames the given rule.
   */
  void restartOrFailIfExited(ContractRule rule) throws Exception {
    Optional<String> exitReason = Objects.requireNonNull(controller).exitReason();
    if (exitReason.isEmpty()) {
      return;
    }
    if (!restartsAfterExit) {
      throw new Violation(rule, "the controller exited: " + exitReason.get(), Symptom.STANDSTILL);
    }
    stop();
    launch();
  }

  boolean isStepped() {
    return controller != null && controller.isStepped();
  }

  void step() throws InterruptedException {
    Objects.requireNonNull(controller).step();
  }

  String describeOutput() throws IOException {
    return controller == null ? "" : controller.describeOutput();
  }

  Optional<Throwable> crash() {
    return controller == null ? Optional.empty() : controller.crash();
  }
}
