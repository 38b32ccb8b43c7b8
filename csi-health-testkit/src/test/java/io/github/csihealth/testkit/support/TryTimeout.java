package io.github.csihealth.testkit.support;

import static java.util.concurrent.TimeUnit.MINUTES;

import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import net.jqwik.api.lifecycle.AroundTryHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.TryExecutionResult;
import net.jqwik.api.lifecycle.TryExecutor;
import net.jqwik.api.lifecycle.TryLifecycleContext;

/**
 * Interrupts a try of a jqwik property or example after ten minutes, because JUnit's timeouts do
 * not apply to jqwik. Add it to a class whose properties wait for a server or another thread.
 *
 * <p>The try stays on its own thread, which jqwik's statistics need.
 */
public final class TryTimeout implements AroundTryHook {

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  @Override
  public TryExecutionResult aroundTry(
      TryLifecycleContext context, TryExecutor aTry, List<Object> parameters) {
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    try {
      var unused = timer.schedule(Thread.currentThread()::interrupt, 10, MINUTES);
      return aTry.execute(parameters);
    } finally {
      timer.shutdownNow();
    }
  }
}
