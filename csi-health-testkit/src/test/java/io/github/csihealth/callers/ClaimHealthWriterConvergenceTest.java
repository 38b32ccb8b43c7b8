package io.github.csihealth.callers;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ClaimHealthWriter;
import io.github.csihealth.reconcile.ClaimWrite;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.cluster.TestCluster;
import io.github.csihealth.testkit.support.TryTimeout;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** {@link ClaimHealthWriter} in random clusters. */
@AddLifecycleHook(TryTimeout.class)
class ClaimHealthWriterConvergenceTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @Property(tries = 50)
  void claimsEndWithWhatTheDriverReports(@ForAll TestCluster cluster) {
    try (var server = InMemoryApiServer.start()) {
      cluster.objects().forEach(server::create);
      var rest = new Rest(HTTP, server.url(), /* token= */ "");
      var writer = ClaimHealthWriter.forDriver(cluster.driver());

      for (TestCluster.Volume volume : cluster.volumes()) {
        // Play a controller until the writer has nothing left to do.
        Instant now = cluster.now();
        Plan plan;
        do {
          plan =
              writer.plan(claimJson(server, volume), volume.volumeJson(), cluster.reports(), now);
          if (plan.write().isPresent()) {
            plan = send(rest, plan.write().get());
          }
          assertThat(plan.problem()).isEmpty();
          now = now.plus(plan.lookAgain().orElse(Duration.ZERO));
        } while (plan.lookAgain().isPresent());

        boolean isWritten =
            volume.volume().isBoundTo(volume.claim())
                && volume.volume().driver().equals(cluster.driver())
                && !volume.report().isUnknown();
        assertThat(Claim.parse(claimJson(server, volume)).health().conditions())
            .isEqualTo(isWritten ? volume.report().faults() : volume.claim().health().conditions());
      }
    }
  }

  private static String claimJson(InMemoryApiServer server, TestCluster.Volume volume) {
    return server.get("persistentvolumeclaims", "shop", volume.claim().name()).orElseThrow();
  }

  private static Plan send(Rest rest, ClaimWrite write) {
    Rest.Answer answer = rest.patch(write.path(), write.contentType(), write.body());
    return write.completed(answer.code(), answer.headers().map(), answer.text());
  }
}
