package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.eventually;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.KubernetesApi.StreamingResponse;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ResourceBundle;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Makes a user's code throw or hang at one place, or a watch fail. The test's callbacks call {@link
 * #reach}.
 */
public final class FaultInjector {
  public enum Kind {
    EXCEPTION,
    ERROR,
    HANG
  }

  /** The code that a user passes to the runtime. */
  public enum Callback {
    SOURCE,
    CHANNEL,
    CLIENT,
    LOGGER,
    OBSERVER,
    ON_LEADERSHIP_LOST,
    POD_LISTENER,
    OWNER_LISTENER,
    CLAIM_LISTENER
  }

  /** A callback, and the runtime's thread that calls it. */
  public enum Place {
    SOURCE(Callback.SOURCE, "source"),
    CHANNEL_ON_MONITOR_THREAD(Callback.CHANNEL, "monitor"),
    CLIENT_IN_WRITE(Callback.CLIENT, "sender"),
    CLIENT_IN_RENEWAL(Callback.CLIENT, "leader-election"),
    CLIENT_IN_PV_WATCH(Callback.CLIENT, "informer-persistentvolumes"),
    CLIENT_IN_PVC_WATCH(Callback.CLIENT, "informer-persistentvolumeclaims"),
    LOGGER_ON_MONITOR_THREAD(Callback.LOGGER, "monitor"),
    LOGGER_IN_POLL(Callback.LOGGER, "leader"),
    LOGGER_IN_DISPATCHER(Callback.LOGGER, "dispatcher"),
    OBSERVER_ON_MONITOR_THREAD(Callback.OBSERVER, "monitor"),
    OBSERVER_IN_POLL(Callback.OBSERVER, "leader"),
    ON_LEADERSHIP_LOST(Callback.ON_LEADERSHIP_LOST, "leader-election"),
    POD_LISTENER(Callback.POD_LISTENER, "watcher"),
    OWNER_LISTENER(Callback.OWNER_LISTENER, "watcher"),
    CLAIM_LISTENER(Callback.CLAIM_LISTENER, "informer-persistentvolumeclaims");

    private final Callback callback;
    private final String threadName;

    Place(Callback callback, String thread) {
      this.callback = callback;
      threadName = "csi-health-" + thread;
    }

    private boolean isReachedBy(Callback running) {
      return running == callback && Thread.currentThread().getName().equals(threadName);
    }
  }

  private record Injected(Place place, Kind kind) {}

  private final AtomicInteger hits = new AtomicInteger();
  private final RecordingLogger log = new RecordingLogger();
  private final CountDownLatch repaired = new CountDownLatch(1);

  // Each is null unless it is injected.
  private volatile Injected fault;
  private volatile String hangingLine;

  /** A fault that throws does so once. A hang ignores interrupts, and lasts until the repair. */
  public void inject(Place place, Kind kind) {
    hits.set(0);
    fault = new Injected(place, kind);
  }

  /** Hangs the logger until the repair, in each line that contains this text. */
  public void hangLoggerAt(String text) {
    hits.set(0);
    hangingLine = text;
  }

  /**
   * Ends the watch of a resource, and fails each further list and watch of it. Returns once {@link
   * #logger} has logged that.
   */
  public void breakWatchOf(InMemoryApiServer server, String resource) {
    server.failNext(
        Integer.MAX_VALUE,
        request -> request.resource().equals(resource) && request.verb().matches("list|watch"),
        Fault.status(503, "Unavailable"));
    eventually(
        "a watch fails",
        () -> {
          server.closeWatches();
          return log.has(resource + " cannot be watched: 503");
        });
  }

  /** How often the latest fault was reached. */
  public int hits() {
    return hits.get();
  }

  public void awaitHit() {
    eventually("the fault is reached", () -> hits() > 0);
  }

  /** Removes the faults, and ends all hangs for good. */
  public void repair() {
    fault = null;
    hangingLine = null;
    repaired.countDown();
  }

  /** Throws or hangs if a fault is injected for this callback on the current thread. */
  public void reach(Callback callback) {
    Injected current = fault;
    if (current == null || !current.place.isReachedBy(callback)) {
      return;
    }
    if (current.kind != Kind.HANG) {
      fault = null;
    }
    hits.incrementAndGet();
    switch (current.kind) {
      case EXCEPTION -> throw new IllegalStateException("injected");
      case ERROR -> throw new NoClassDefFoundError("injected");
      case HANG -> hangUntilRepair();
    }
  }

  public void hangUntilRepair() {
    Uninterruptibles.awaitUninterruptibly(repaired);
  }

  /** The lines of all levels that got through {@link #logger}. */
  public RecordingLogger log() {
    return log;
  }

  /** Returns a logger that the faults apply to. */
  public System.Logger logger() {
    return new System.Logger() {
      @Override
      public String getName() {
        return "faulty";
      }

      @Override
      public boolean isLoggable(Level level) {
        return true;
      }

      @Override
      public void log(Level level, ResourceBundle bundle, String message, Throwable thrown) {
        reachLogger(message);
        log.log(level, bundle, message, thrown);
      }

      @Override
      public void log(Level level, ResourceBundle bundle, String format, Object... parameters) {
        reachLogger(format);
        log.log(level, bundle, format, parameters);
      }
    };
  }

  private void reachLogger(String line) {
    String text = hangingLine;
    if (text != null && line.contains(text)) {
      hits.incrementAndGet();
      hangUntilRepair();
    }
    reach(Callback.LOGGER);
  }

  /** Returns a client that the faults apply to. */
  public KubernetesApi client(KubernetesApi api) {
    return new StreamInterceptor(api) {
      @Override
      public ApiAnswer send(String method, String path, String type, String body)
          throws IOException, InterruptedException {
        reach(Callback.CLIENT);
        return super.send(method, path, type, body);
      }

      @Override
      public StreamingResponse stream(String path) throws IOException, InterruptedException {
        reach(Callback.CLIENT);
        return super.stream(path);
      }
    };
  }
}
