package io.github.csihealth.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ClaimHealthWriter;
import io.github.csihealth.reconcile.ClaimWrite;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.TryTimeout;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** The update rule and the claim writer in random clusters. */
@AddLifecycleHook(TryTimeout.class)
class ReconcileTest {

  private final HttpClient http = HttpClient.newHttpClient();

  @Property
  void theSameReportChangesNothingMore(@ForAll TestCluster cluster) {
    for (TestCluster.Volume volume : cluster.volumes()) {
      VolumeHealthReport report = volume.report();
      var next = HealthReconciler.reconcile(volume.claim().health(), report, cluster.now());
      assertThat(HealthReconciler.reconcile(next, report, cluster.now().plusSeconds(9)))
          .isSameAs(next);
    }
    for (TestCluster.Node node : cluster.nodes()) {
      StorageHealthReport report = node.report();
      for (StorageHealthStatus stored : node.csiNode().storageHealth().values()) {
        var next = HealthReconciler.reconcile(stored, report, cluster.now());
        assertThat(HealthReconciler.reconcile(next, report, cluster.now().plusSeconds(9)))
            .isSameAs(next);
      }
    }
  }

  @Property
  void theTimeMovesWhenAConditionComesOrGoes(@ForAll TestCluster cluster) {
    for (TestCluster.Volume volume : cluster.volumes()) {
      VolumeHealthStatus stored = volume.claim().health();
      var next = HealthReconciler.reconcile(stored, volume.report(), cluster.now());
      if (keys(next).equals(keys(stored))) {
        assertThat(next.lastTransitionTime()).isEqualTo(stored.lastTransitionTime());
      } else {
        assertThat(next.lastTransitionTime())
            .isBetween(cluster.now().minusSeconds(1), cluster.now().plus(Duration.ofMinutes(5)));
      }
    }
  }

  private static List<String> keys(VolumeHealthStatus status) {
    return status.conditions().stream().map(c -> c.status() + "/" + c.reason()).toList();
  }

  /** Plays a controller until the writer has nothing left to do. */
  @Property(tries = 50)
  void claimsEndWithWhatTheDriverReports(@ForAll TestCluster cluster) throws Exception {
    try (var server = InMemoryApiServer.start()) {
      cluster.objects().forEach(server::create);
      var writer = ClaimHealthWriter.forDriver(cluster.driver());
      for (TestCluster.Volume volume : cluster.volumes()) {
        Instant now = cluster.now();
        Plan plan;
        do {
          plan =
              writer.plan(claimJson(server, volume), volume.volumeJson(), cluster.reports(), now);
          if (plan.write().isPresent()) {
            plan = send(server, plan.write().get());
          }
          assertThat(plan.problem()).isEmpty();
          now = now.plus(plan.lookAgain().orElse(Duration.ZERO));
        } while (plan.lookAgain().isPresent());

        boolean isWritten =
            volume.volume().isBoundTo(volume.claim())
                && volume.volume().driver().equals(cluster.driver())
                && !volume.report().isUnknown();
        assertThat(Claim.parse(claimJson(server, volume)).health().conditions())
            .isEqualTo(
                isWritten ? volume.report().conditions() : volume.claim().health().conditions());
      }
    }
  }

  private static String claimJson(InMemoryApiServer server, TestCluster.Volume volume) {
    return server.get("persistentvolumeclaims", "shop", volume.claim().name()).orElseThrow();
  }

  private Plan send(InMemoryApiServer server, ClaimWrite write) throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server.url() + write.path()))
            .header("Content-Type", write.contentType())
            .method("PATCH", BodyPublishers.ofString(write.body()))
            .build();
    try {
      HttpResponse<String> answer = http.send(request, BodyHandlers.ofString());
      return write.completed(answer.statusCode(), answer.headers().map(), answer.body());
    } catch (IOException e) {
      return write.failed(e);
    }
  }
}
