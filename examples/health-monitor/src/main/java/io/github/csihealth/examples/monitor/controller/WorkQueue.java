package io.github.csihealth.examples.monitor.controller;

import com.google.common.util.concurrent.MoreExecutors;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keys to work on. A key waits only once, and no two workers have the same key. */
final class WorkQueue implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(WorkQueue.class);
  private static final Duration AFTER_BUG = Duration.ofMinutes(1);
  private static final Duration TIME_TO_END = Duration.ofSeconds(15);

  private final ScheduledThreadPoolExecutor workers;
  private final Function<String, Optional<Duration>> work;
  private final Set<String> waiting = new HashSet<>();
  private final Set<String> running = new HashSet<>();
  private final Map<String, Future<?>> later = new HashMap<>();

  /**
   * An empty queue.
   *
   * @param work what to do with a key. It returns when the key is to come back, if at all, which
   *     replaces what it returned before for that key
   */
  WorkQueue(int threads, Function<String, Optional<Duration>> work) {
    this.work = work;
    workers = new ScheduledThreadPoolExecutor(threads, new ThreadPoolExecutor.DiscardPolicy());
    workers.setRemoveOnCancelPolicy(true);
  }

  synchronized void add(String key) {
    if (waiting.add(key) && !running.contains(key)) {
      workers.execute(() -> run(key));
    }
  }

  private void run(String key) {
    synchronized (this) {
      waiting.remove(key);
      running.add(key);
    }
    Optional<Duration> again = Optional.of(AFTER_BUG);
    try {
      again = work.apply(key);
    } catch (RuntimeException | Error e) {
      LOG.error("unexpected error for {}, trying again later", key, e);
    }
    done(key, again);
  }

  private synchronized void done(String key, Optional<Duration> again) {
    running.remove(key);
    notifyAll();
    Future<?> before = later.remove(key);
    if (before != null) {
      before.cancel(false);
    }
    again.ifPresent(
        delay ->
            later.put(
                key, workers.schedule(() -> add(key), delay.toMillis(), TimeUnit.MILLISECONDS)));
    if (waiting.contains(key)) {
      workers.execute(() -> run(key));
    }
  }

  /**
   * Waits until no key is due or being worked on. Returns false if the queue was closed instead.
   */
  synchronized boolean awaitIdle() {
    try {
      while (!workers.isShutdown() && !(waiting.isEmpty() && running.isEmpty())) {
        wait();
      }
      return !workers.isShutdown();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Waits for the work that has begun, and drops the rest. */
  @Override
  public void close() {
    synchronized (this) {
      workers.shutdown();
      notifyAll();
    }
    workers.getQueue().clear();
    MoreExecutors.shutdownAndAwaitTermination(workers, TIME_TO_END);
  }
}
