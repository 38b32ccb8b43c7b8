package io.github.csihealth.examples.monitor.alerts;

import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static java.util.stream.Collectors.joining;

import com.google.common.collect.Streams;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.Metric.Sample;
import io.github.csihealth.runtime.VolumeSource;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;

/**
 * A real monitor that polls only on request, and whose metrics are scraped in simulated minutes.
 */
final class RecordedMonitor {
  /** The gate at which the monitor waits before each poll. The test releases it. */
  private final Semaphore mayPoll = new Semaphore(0);

  /** The monitor releases this when it arrives at the gate, so its previous poll is over. */
  private final Semaphore reachedGate = new Semaphore(0);

  /** For each minute so far, the value of each series. */
  private final List<Map<String, String>> scrapes = new ArrayList<>();

  private final String instance;
  private final int minutesPerPoll;
  private final ApiConnection connection;
  private final HealthMonitor.Builder builder;
  private HealthMonitor monitor;

  RecordedMonitor(String instance, InMemoryApiServer server, int minutesPerPoll) throws Exception {
    this.minutesPerPoll = minutesPerPoll;
    this.instance = instance;
    connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()));
    builder =
        HealthMonitor.builder(connection.api(), FakeDriver.DEFAULT_NAME)
            .interval(Duration.ofMillis(1))
            .timeout(Duration.ofMinutes(5));
  }

  void start(FakeDriver driver) throws InterruptedException {
    var gate =
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            if (method
                .getFullMethodName()
                .equals(CONTROLLER_GET_CAPABILITIES.getFullMethodName())) {
              waitAtGate(); // Each poll begins with this call.
            }
            return next.newCall(method, options);
          }
        };
    monitor =
        builder.source(CsiSource.of(ClientInterceptors.intercept(driver.channel(), gate))).start();
    reachedGate.acquire();
  }

  void start(VolumeSource source) throws InterruptedException {
    VolumeSource gated =
        handles -> {
          waitAtGate();
          return source.health(handles);
        };
    monitor = builder.source(gated).start();
    reachedGate.acquire();
  }

  private void waitAtGate() {
    reachedGate.release();
    try {
      mayPoll.acquire();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Scrapes once a minute, and lets the monitor poll at its interval. */
  void runUntil(int minute) throws InterruptedException {
    while (scrapes.size() < minute) {
      if (scrapes.size() % minutesPerPoll == 0) {
        mayPoll.release();
        reachedGate.acquire(); // The poll is over.
      }
      var scrape = new HashMap<String, String>();
      monitor.metrics().forEach(sample -> scrape.put(seriesOf(sample), "" + sample.value()));
      scrapes.add(scrape);
    }
  }

  /** Stops the monitor if it runs, so that it has no metrics before this minute. */
  void stayDownUntil(int minute) {
    stop();
    while (scrapes.size() < minute) {
      scrapes.add(Map.of());
    }
  }

  long monitoredClaims() {
    return monitor.snapshot().monitoredClaims();
  }

  private String seriesOf(Sample sample) {
    String labels =
        Streams.zip(
                sample.metric().labels().stream(),
                sample.labelValues().stream(),
                (name, value) -> ", %s='%s'".formatted(name, value))
            .collect(joining());
    return "%s{instance='%s'%s}".formatted(sample.metric().metricName(), instance, labels);
  }

  /** Adds all scrapes to a test for promtool. */
  void addTo(AlertHistory history) {
    for (String series :
        scrapes.stream().flatMap(each -> each.keySet().stream()).distinct().toList()) {
      String values =
          scrapes.stream().map(each -> each.getOrDefault(series, "stale")).collect(joining(" "));
      history.add(series, values);
    }
  }

  private void stop() {
    if (monitor != null) {
      monitor.close();
    }
  }

  void close() {
    stop();
    connection.close();
  }
}
