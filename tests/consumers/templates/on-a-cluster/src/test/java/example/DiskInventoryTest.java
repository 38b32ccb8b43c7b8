package example;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The driver template, on a storage system whose inventory is incomplete or slow. */
@Timeout(600)
class DiskInventoryTest {
  private static final VolumeHealthReport OFFLINE =
      VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "Offline", ""));

  private final Map<String, VolumeHealthReport> disks =
      new ConcurrentHashMap<>(Map.of("a", OFFLINE, "b", HEALTHY));

  /** The volumes that the driver knows to have created. It reads this very set. */
  private final Set<String> created = new CopyOnWriteArraySet<>(disks.keySet());

  private final DiskDriver driver = new DiskDriver(new FakeBackend(), created);

  /** By default it omits every disk, so that the driver must look up each. */
  private Supplier<Map<String, VolumeHealthReport>> inventory = Map::of;

  @TempDir private Path folder;

  private final class FakeBackend implements DiskDriver.Backend {
    @Override
    public Map<String, VolumeHealthReport> disks() {
      return inventory.get();
    }

    @Override
    public Optional<VolumeHealthReport> disk(String id) throws IOException {
      if (id.equals("unreachable")) {
        throw new IOException("its array is down");
      }
      return Optional.ofNullable(disks.get(id));
    }

    @Override
    public void create(String id) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void delete(String id) {
      throw new UnsupportedOperationException();
    }
  }

  @Test
  void onlyALookupProvesADeletion() throws Exception {
    created.addAll(List.of("deleted", "unreachable"));
    var endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    try (var server = driver.start(endpoint);
        var socket = UnixChannel.dial(endpoint)) {
      var health = HealthPoller.on(socket.channel()).poll(created, List.of("b"));

      assertThat(health).containsAllEntriesOf(disks).containsEntry("unreachable", UNKNOWN);
      assertThat(health.get("deleted").toString()).contains("Inaccessible/VolumeNotFound");
    }
  }

  @Test
  void aFileThatIsBeingRewrittenProvesNoDeletion() throws Exception {
    var backend = new FileBackend(Files.createFile(folder.resolve("disks")));
    assertThatThrownBy(() -> backend.disk("a")).hasMessageStartingWith("UNAVAILABLE");
  }

  @Test
  void aByteOrderMarkHidesNoDisk() throws Exception {
    Path file = Files.writeString(folder.resolve("disks"), "\uFEFFa=offline\r\nb=online\r\n");

    assertThat(new FileBackend(file).disks()).isEqualTo(disks);
  }

  @Test
  void aFaultClearsAlthoughEachScanOutlastsTheTimeout() throws Exception {
    Duration timeout = Duration.ofSeconds(1);
    inventory =
        () -> {
          Uninterruptibles.sleepUninterruptibly(timeout.multipliedBy(2));
          return Map.copyOf(disks);
        };
    var threads = Executors.newCachedThreadPool();
    var backend = new FakeBackend();
    HealthService health =
        HealthService.on(threads, timeout)
            .volumes(request -> backend.disk(request.volumeId()))
            .list(request -> backend.disks())
            .scanInBackground(Duration.ofSeconds(20));
    var endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    try (var server = driver.serve(endpoint, health);
        var socket = UnixChannel.dial(endpoint)) {
      var poller = HealthPoller.on(socket.channel());
      for (VolumeHealthReport report : List.of(OFFLINE, HEALTHY)) {
        disks.put("a", report);
        while (!report.equals(poller.poll(created, List.of("a")).get("a"))
            || poller.problem().isPresent()) {
          Thread.sleep(500);
        }
        assertThat(poller.needsListInterval()).isTrue();
      }
    } finally {
      threads.shutdownNow();
    }
  }
}
