package io.github.csihealth.reconcile;

import java.util.Objects;
import java.util.concurrent.Callable;

/** Runs the caller's sender on the caller's thread, and respects its interrupt status. */
final class CallingThread {
  private CallingThread() {}

  static boolean isInterrupted() {
    return Thread.currentThread().isInterrupted();
  }

  static ApiAnswer send(Callable<ApiAnswer> sender) {
    try {
      return Objects.requireNonNull(sender.call(), "the sender returned null");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ApiAnswer.none(e);
    } catch (Exception e) {
      return ApiAnswer.none(e);
    }
  }
}
