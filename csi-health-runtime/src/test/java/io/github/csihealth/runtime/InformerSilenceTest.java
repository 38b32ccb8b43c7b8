package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.InformerFixture.FIRST_RETRY;
import static io.github.csihealth.runtime.InformerFixture.LIST_VOLUMES;
import static io.github.csihealth.runtime.InformerFixture.SHORT_IDLE_LIMIT;
import static io.github.csihealth.runtime.StreamInterceptor.isWatch;
import static io.github.csihealth.runtime.StreamInterceptor.response;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.Relay;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An informer whose watch is silent, because nothing changes or because its connection is dead. */
@Timeout(600)
class InformerSilenceTest {
  @AutoClose private final InformerFixture fixture = new InformerFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final List<String> events = fixture.events();
  @AutoClose private Relay relay;

  @BeforeEach
  void openRelay() throws IOException {
    relay = new Relay(server.url());
  }

  @Test
  void aWatchResumesWithoutARelistAfterALostConnection() throws Exception {
    KubernetesApi direct = Clients.plain(server.url());
    var isLost = new AtomicBoolean();
    StreamInterceptor.Streams firstIsLost =
        path -> {
          if (isLost.get()) {
            return direct.stream(path);
          }
          var response = Clients.plain(relay.url()).stream(path);
          relay.dropConnections();
          isLost.set(true);
          return response;
        };

    try (var volumes = impatientInformer(firstIsLost).build()) {
      volumes.start();
      eventually("the connection is lost", isLost::get);
      server.boundClaim("shop", "new", "disk.example.com", "vol-1");
      eventually("the volume is seen", () -> !events.isEmpty());
    }
    assertThat(server.requests()).filteredOn(LIST_VOLUMES).hasSize(1);
  }

  @Test
  void aSilentConnectionDoesNotCountAsWatched() throws Exception {
    try (var claims = fixture.impatientInformerBehind(relay).build()) {
      claims.start();

      relay.setSilent(true);
      eventually("it notices", () -> !claims.isWatched(Duration.ZERO));

      relay.setSilent(false);
      eventually("it watches again", () -> claims.isWatched(Duration.ZERO));
    }
  }

  @Test
  void aSilentWatchIsReopenedWithoutAWarning() throws Exception {
    try (var volumes = impatientInformer(Clients.plain(server.url())::stream).build()) {
      volumes.start();
      // With the default idle limit, so many would take longer than the test waits.
      eventually("new watches", () -> server.requestCount("watch", "persistentvolumes", "") > 4);
    }
    assertThat(server.requests()).filteredOn(LIST_VOLUMES).hasSize(1);
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void aWatchOnAPingedConnectionLastsFiveToTenMinutes() throws Exception {
    KubernetesApi pinged = StreamInterceptor.pinged(Clients.plain(server.url()));
    try (var volumes =
            fixture
                .builder(pinged, ApiPaths.VOLUMES)
                .timing(FIRST_RETRY, SHORT_IDLE_LIMIT)
                .build();
        var unpinged = fixture.impatientInformerBehind(relay).build()) {
      volumes.start();
      unpinged.start();

      eventually(
          "the idle limit has ended several watches without pings",
          () -> server.requestCount("watch", "persistentvolumeclaims", "") > 4);
    }
    assertThat(server.requests())
        .filteredOn(ApiRequest.matching("watch", "persistentvolumes", ""))
        .singleElement()
        .matches(watch -> watch.query().matches(".*timeoutSeconds=[345]\\d\\d"), "300 to 599 s");
  }

  /** An informer of PVs that soon gives up on a silent watch. Nothing else can time out. */
  private Informer.Builder impatientInformer(StreamInterceptor.Streams watches) {
    KubernetesApi api = Clients.plain(server.url());
    StreamInterceptor.Streams streams =
        path -> {
          if (isWatch(path)) {
            return watches.open(path);
          }
          // Read the whole list first, so that the idle limit cannot apply to it.
          try (InputStream list = api.stream(path).body()) {
            return response(200, new String(list.readAllBytes(), UTF_8));
          }
        };
    return fixture
        .builder(new StreamInterceptor(api, streams), ApiPaths.VOLUMES)
        .timing(FIRST_RETRY, SHORT_IDLE_LIMIT);
  }
}
