package io.github.csihealth.benchmarks;

import com.google.protobuf.InvalidProtocolBufferException;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.infra.Blackhole;

/**
 * A list of unhealthy volumes, none of which changed: from the bytes of its pages to the knowledge
 * that there is nothing to write.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
public class ListBenchmark {

  @Param({"1000", "100000"})
  public int volumes;

  private CannedDriver driver;
  private List<String> ids;
  private HealthPoller poller;
  private Map<String, VolumeHealthReport> reports;

  @Setup
  public void poll() {
    driver = CannedDriver.listing(volumes, false);
    ids = CannedDriver.volumeIds(volumes);
    poller = HealthPoller.on(driver);
    reports = poller.poll(ids, ids);
  }

  @Benchmark
  public void pollUnchanged() {
    requireSame(poller.poll(ids, ids));
  }

  /** The least that any client has to do. */
  @Benchmark
  public void onlyParse(Blackhole blackhole) throws InvalidProtocolBufferException {
    for (byte[] page : driver.pages()) {
      blackhole.consume(ControllerListVolumeHealthResponse.parseFrom(page));
    }
  }

  /** A driver that lists its volumes in another order each time. */
  @State(Scope.Benchmark)
  public static class Shuffled {

    private SwitchedChannel channel;
    private HealthPoller poller;
    private Map<String, VolumeHealthReport> reports;

    @Setup
    public void poll(ListBenchmark ordered) {
      channel =
          new SwitchedChannel(
              CannedDriver.listing(ordered.volumes, true),
              CannedDriver.listing(ordered.volumes, false));
      poller = HealthPoller.on(channel);
      reports = poller.poll(ordered.ids, ordered.ids);
    }
  }

  @Benchmark
  @SuppressWarnings("ReferenceEquality") // An unchanged poll returns the same map.
  public void pollUnchangedInAnotherOrder(Shuffled shuffled) {
    shuffled.channel.change();
    if (shuffled.poller.poll(ids, ids) != shuffled.reports) {
      throw new IllegalStateException("the reports changed");
    }
  }

  @SuppressWarnings("ReferenceEquality") // An unchanged poll returns the same map.
  private void requireSame(Map<String, VolumeHealthReport> now) {
    if (now != reports || now.size() != volumes) {
      throw new IllegalStateException("the reports changed");
    }
  }
}
