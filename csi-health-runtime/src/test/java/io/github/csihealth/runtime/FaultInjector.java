package io.github.csihealth.runtime;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.testing.RecordingLogger;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.ResourceBundle;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** Makes a user's code fail at one place, on one of the runtime's threads. */
final class FaultInjector {
  enum Kind {
    EXCEPTION,
    ERROR,
    HANG
  }

  private record Fault(String place, String thread, Kind kind) {}

  final AtomicInteger hits = new AtomicInteger();
  final RecordingLogger lines = new RecordingLogger();
  private final CountDownLatch repaired = new CountDownLatch(1);
  private volatile Fault fault;
  private volatile String hangingLine;

  /** What each new watch sends before it ends; null for a real watch. */
  volatile String watchContent;

  volatile boolean losesLeaseResponses;

  /** One that throws does so once. A hang ignores interrupts, and lasts until the repair. */
  void inject(String place, String thread, Kind kind) {
    fault = new Fault(place, "csi-health-" + thread, kind);
  }

  /** Hangs the logger until the repair, in each line that contains this text. */
  void hangLoggerAt(String text) {
    hangingLine = text;
  }

  void repair() {
    fault = null;
    hangingLine = null;
    watchContent = null;
    losesLeaseResponses = false;
    repaired.countDown();
  }

  void reach(String place) {
    Fault now = fault;
    if (now == null
        || !now.place.equals(place)
        || !Thread.currentThread().getName().equals(now.thread)) {
      return;
    }
    if (now.kind != Kind.HANG) {
      fault = null;
    }
    hits.incrementAndGet();
    switch (now.kind) {
      case EXCEPTION -> throw new IllegalStateException("injected");
      case ERROR -> throw new NoClassDefFoundError("injected");
      case HANG -> hang();
    }
  }

  private void reachLogger(String line) {
    String text = hangingLine;
    if (text != null && line.contains(text)) {
      hits.incrementAndGet();
      hang();
    }
    reach("logger");
  }

  void hang() {
    Uninterruptibles.awaitUninterruptibly(repaired);
  }

  System.Logger logger() {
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
        lines.log(level, bundle, message, thrown);
      }

      @Override
      public void log(Level level, ResourceBundle bundle, String format, Object... parameters) {
        reachLogger(format);
        lines.log(level, bundle, format, parameters);
      }
    };
  }

  KubernetesApi api(String url) {
    KubernetesApi real = Clients.plain(url);
    return new KubernetesApi() {
      @Override
      public String server() {
        return real.server();
      }

      @Override
      public ApiAnswer send(String method, String path, String type, String body)
          throws IOException, InterruptedException {
        reach("client");
        ApiAnswer response = real.send(method, path, type, body);
        if (losesLeaseResponses && method.equals("PUT") && path.contains("leader")) {
          throw new IOException("no response");
        }
        return response;
      }

      @Override
      public StreamingResponse stream(String path) throws IOException, InterruptedException {
        reach("client");
        String content = watchContent;
        if (content == null || !path.contains("allowWatchBookmarks")) {
          return real.stream(path);
        }
        var body = new ByteArrayInputStream(content.getBytes(StandardCharsets.UTF_8));
        return new StreamingResponse(200, Map.of(), body, () -> {}, false);
      }
    };
  }
}
