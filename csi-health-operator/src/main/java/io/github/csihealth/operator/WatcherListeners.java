package io.github.csihealth.operator;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Stopwatch;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.Pod;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.runtime.internal.client.Sleeper;
import io.github.csihealth.runtime.internal.supervision.Durations;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.internal.supervision.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Calls the listeners of a {@link HealthWatcher}. Pod and owner listeners run on this class's
 * listener thread, which also refreshes the view regularly. PVC listeners run on the thread of the
 * PVC watch. The listener thread also gives each new listener the faults that are already stored.
 * Any thread may add a listener, or call {@link #wake}.
 */
final class WatcherListeners {
  /**
   * The view needs regular refreshes, because heartbeats expire and watches fail without an event.
   */
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(5);

  /** How long the listener thread sleeps if nothing wakes it. */
  private static final Duration MAX_SLEEP = Duration.ofSeconds(1);

  private final ClusterView view;
  private final Runnable refreshView;
  private final BooleanSupplier isClosed;
  private final Supervisor supervisor;
  private final List<Consumer<Pod>> podListeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<PodOwner>> ownerListeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<Claim>> claimListeners = new CopyOnWriteArrayList<>();

  /**
   * Keeps a PVC listener from running on two threads at once, and from getting versions out of
   * order.
   */
  private final Object claimListenerLock = new Object();

  /** What the listener thread does after it has next reported the changes. */
  private final BlockingQueue<Consumer<Supervisor.Task>> jobs = new LinkedBlockingQueue<>();

  private final Sleeper sleeper = new Sleeper();
  private final AtomicBoolean isRefreshRequested = new AtomicBoolean();
  private final Thread thread;

  /**
   * Creates the listener thread, but does not start it.
   *
   * @param refreshView passes the current time and the state of the watches to the view
   * @param isClosed once this is true, the thread ends and no listener is called
   */
  WatcherListeners(
      ClusterView view, Runnable refreshView, BooleanSupplier isClosed, Supervisor supervisor) {
    this.view = view;
    this.refreshView = refreshView;
    this.isClosed = isClosed;
    this.supervisor = supervisor;
    thread = Threads.daemons("watcher").newThread(supervisor.crashOnThrowable(this::run));
  }

  void addPodListener(Consumer<Pod> listener) {
    podListeners.add(listener);
    schedule(task -> report(view.podsWithFaults(), List.of(listener), List.of(), task));
  }

  void addOwnerListener(Consumer<PodOwner> listener) {
    ownerListeners.add(listener);
    schedule(task -> report(view.podsWithFaults(), List.of(), List.of(listener), task));
  }

  void addClaimListener(Consumer<Claim> listener) {
    claimListeners.add(listener);
    schedule(task -> reportStoredFaults(listener, task));
  }

  private void reportStoredFaults(Consumer<Claim> listener, Supervisor.Task task) {
    synchronized (claimListenerLock) {
      for (Claim claim : view.claimsWithFaults()) {
        task.reportProgress();
        callListeners(List.of(listener), claim);
      }
    }
  }

  /**
   * Waits until the view has been refreshed, and the listeners have received its changes and the
   * stored faults.
   *
   * @return false if that has not happened within the time limit
   */
  boolean awaitNotified(Duration limit) throws InterruptedException {
    var notified = new CountDownLatch(1);
    isRefreshRequested.set(true);
    schedule(_ -> notified.countDown());
    return notified.await(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void schedule(Consumer<Supervisor.Task> job) {
    jobs.add(job);
    sleeper.wake();
  }

  void start() {
    thread.start();
  }

  /** Interrupts the listener thread, so that it notices at once that the watcher is closed. */
  void interrupt() {
    thread.interrupt();
  }

  /** Calls the PVC listeners on this thread. Without a listener, the PVC is not parsed. */
  void notifyClaimListeners(JsonNode claim) {
    if (!claimListeners.isEmpty()) {
      synchronized (claimListenerLock) {
        callListeners(claimListeners, Claim.fromTree(claim));
      }
    }
  }

  /**
   * Wakes the listener thread, after an object of this resource has changed in the view. After a
   * changed heartbeat, the thread also refreshes the view at once.
   */
  void wake(Resource changed) {
    if (changed == Resource.HEARTBEATS) {
      isRefreshRequested.set(true);
    }
    sleeper.wake();
  }

  private void run() {
    var sinceRefresh = Stopwatch.createStarted();
    try (var task = supervisor.begin("the listener thread")) {
      while (!isClosed.getAsBoolean()) {
        task.expectProgressWithin(MAX_SLEEP);
        awaitWakeUp();
        var dueJobs = new ArrayList<Consumer<Supervisor.Task>>();
        jobs.drainTo(dueJobs);
        boolean wasRefreshRequested = isRefreshRequested.getAndSet(false);
        if (wasRefreshRequested || isRefreshDue(sinceRefresh)) {
          refreshView.run();
          sinceRefresh.reset().start();
        }
        report(view.takeChangedPodsWithOwners(), podListeners, ownerListeners, task);
        dueJobs.forEach(job -> job.accept(task));
      }
    }
  }

  private static boolean isRefreshDue(Stopwatch sinceRefresh) {
    return Durations.elapsed(sinceRefresh).compareTo(REFRESH_INTERVAL) >= 0;
  }

  private void awaitWakeUp() {
    try {
      sleeper.sleep(MAX_SLEEP);
    } catch (InterruptedException e) {
      // Only isClosed ends the loop, because a listener may have set the interrupt flag.
    }
  }

  private void report(
      Map<Pod, Optional<PodOwner>> changed,
      List<Consumer<Pod>> ofPods,
      List<Consumer<PodOwner>> ofOwners,
      Supervisor.Task task) {
    for (Pod pod : changed.keySet()) {
      task.reportProgress();
      callListeners(ofPods, pod);
    }
    List<PodOwner> owners = changed.values().stream().flatMap(Optional::stream).distinct().toList();
    for (PodOwner owner : owners) {
      task.reportProgress();
      callListeners(ofOwners, owner);
    }
  }

  private <T> void callListeners(List<Consumer<T>> listeners, T value) {
    for (Consumer<T> listener : listeners) {
      supervisor.callLoggingFailure(
          "a listener of the health watcher", () -> callIfOpen(listener, value));
    }
  }

  private <T> void callIfOpen(Consumer<T> listener, T value) {
    if (!isClosed.getAsBoolean()) {
      listener.accept(value);
    }
  }
}
