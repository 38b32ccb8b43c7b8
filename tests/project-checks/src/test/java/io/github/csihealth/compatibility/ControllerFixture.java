package io.github.csihealth.compatibility;

import static io.github.csihealth.compatibility.ShopObjects.STORED_AT;
import static io.github.csihealth.compatibility.ShopObjects.claim;
import static io.github.csihealth.compatibility.ShopObjects.volume;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.HealthController;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.HttpSender;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Runs a controller against an API server, from half a minute after a release stored something. */
public final class ControllerFixture implements AutoCloseable {
  /** How often a controller renews a Warning while its fault lasts. */
  public static final Duration WARNING_RENEWAL = Duration.ofMinutes(25);

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final List<String> writes = new ArrayList<>();
  private Instant now = STORED_AT.plusSeconds(30);

  public InMemoryApiServer server() {
    return server;
  }

  /** The requests other than GET that controllers have sent. */
  public List<String> writes() {
    return List.copyOf(writes);
  }

  public Instant now() {
    return now;
  }

  public void advance(Duration time) {
    now = now.plus(time);
  }

  /**
   * Creates shop/orders with the UID uid-1, shows it to a new controller, and sends what is due.
   */
  public ClaimHealthController startWithPvc(ClaimHealthController.Builder options) {
    ClaimHealthController controller = options.build();
    controller.observe(Claim.parse(server.create(claim("uid-1", /* resourceVersion= */ ""))));
    controller.observe(PersistentVolume.parse(server.create(volume("uid-1"))));
    sendAfter(Duration.ZERO, controller);
    return controller;
  }

  /** Advances the time, and sends the requests that are due then. */
  public void sendAfter(Duration time, HealthController controller) {
    advance(time);
    controller.sendDue(this::send, () -> now);
  }

  private ApiAnswer send(ControllerRequest request) throws IOException, InterruptedException {
    if (!request.method().equals("GET")) {
      writes.add(request.toString());
    }
    return new HttpSender(server.url()).send(request);
  }

  /** The reason and the count of each Event, as in "VolumeHealthAbnormal 2". */
  public List<String> eventCounts() {
    return server.list("events").stream()
        .map(ShopObjects::json)
        .map(event -> event.path("reason").asText() + " " + event.path("count"))
        .toList();
  }

  @Override
  public void close() {
    server.close();
  }
}
