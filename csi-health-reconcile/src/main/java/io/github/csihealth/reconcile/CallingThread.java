package io.github.csihealth.reconcile;

import io.github.csihealth.reconcile.internal.queue.Response;
import java.util.Objects;
import java.util.concurrent.Callable;

/** Runs the caller's sender on the caller's thread, and respects its interrupt status. */
final class CallingThread {
  private CallingThread() {}

  static Response send(Callable<ApiAnswer> sender) {
    try {
      return Response.of(Objects.requireNonNull(sender.call(), "the sender returned null"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Response.none(e);
    } catch (Exception e) {
      return Response.none(e);
    }
  }
}
