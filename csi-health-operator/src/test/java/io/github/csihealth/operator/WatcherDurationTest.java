package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A watcher works with the longest settle time and the longest minimum age. */
@Timeout(600)
class WatcherDurationTest {
  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", "");

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final RecordingLogger log = new RecordingLogger();
  private final KubernetesApi api = Clients.plain(server.url());

  @Test
  void nothingOverflows() throws Exception {
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
    server.setHealth("shop", "data", Instant.now(), OFFLINE);
    try (var watcher = HealthWatcher.builder(api).settleTime(FOREVER).logger(log).start()) {
      var policy = ReplacementPolicy.after(FOREVER, Set.of(INACCESSIBLE));
      assertThat(watcher.mayReplace("shop", "data", policy).reason())
          .isEqualTo(Decision.Reason.TOO_EARLY);

      Provisioned.deleteClaim(server, "shop", "data");
      eventually("it is gone", () -> watcher.claim("shop", "data").isEmpty());
      assertThat(log.lines()).isEmpty();
    }
  }
}
