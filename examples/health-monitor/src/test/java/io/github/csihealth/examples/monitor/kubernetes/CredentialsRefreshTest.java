package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.examples.monitor.kubernetes.KubeconfigFixture.assertRequestSucceeds;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.github.csihealth.testkit.ManualClock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How a connection reads the credentials in its kubeconfig again. */
@Timeout(600)
class CredentialsRefreshTest {

  @TempDir private Path folder;
  private final ManualClock clock = new ManualClock(Instant.EPOCH);
  @AutoClose private KubeconfigFixture fixture;

  @BeforeEach
  void createFixture() {
    fixture = new KubeconfigFixture(folder);
  }

  @Test
  void aTokenThatWasReplacedCountsAfterAMinute() throws Exception {
    Path file = Files.writeString(folder.resolve("token"), "one");
    Credentials credentials = credentialsOf("{tokenFile: token}");
    Files.writeString(file, "two");
    clock.advance(Duration.ofSeconds(59));
    assertThat(credentials.getToken()).isEqualTo("one");
    clock.advance(Duration.ofSeconds(2));
    assertThat(credentials.getToken()).isEqualTo("two");

    Files.delete(file);
    clock.advance(Duration.ofSeconds(61));
    assertThat(credentials.getToken()).as("the last one that there was").isEqualTo("two");

    fixture.write(/* cluster= */ "{}", "{token: three}");
    clock.advance(Duration.ofSeconds(61));
    assertThat(credentials.getToken()).isEqualTo("three");
  }

  @Test
  @Tag("slow")
  void theTokenOfAProgramIsUsedUntilItExpires() throws Exception {
    String inAnHour = "1970-01-01T01:00:00Z";
    fixture.setPluginStatus(Map.of("token", "one", "expirationTimestamp", inAnHour));
    Credentials credentials = credentialsOf(fixture.pluginUser());
    fixture.setPluginStatus(Map.of("token", "two", "expirationTimestamp", inAnHour));
    clock.advance(Duration.ofHours(1).minusSeconds(1));
    assertThat(credentials.getToken()).isEqualTo("one");
    clock.advance(Duration.ofSeconds(2));
    assertThat(credentials.getToken()).isEqualTo("two");
  }

  @Test
  @Tag("slow")
  void aPluginTokenWithoutExpiryIsUsedUntilItIsRejected() throws Exception {
    fixture.setPluginStatus(Map.of("token", "one"));
    Credentials credentials = credentialsOf(fixture.pluginUser());
    fixture.setPluginStatus(Map.of("token", "two"));
    clock.advance(Duration.ofDays(1));
    assertThat(credentials.getToken()).isEqualTo("one");
    assertThat(credentials.refreshAfterRejection("one").token()).isEqualTo("two");

    fixture.setPluginStatus(Map.of("token", "three"));
    assertThat(credentials.refreshAfterRejection("two").token())
        .as("one refresh in ten seconds")
        .isEqualTo("two");
    clock.advance(Duration.ofSeconds(11));
    assertThat(credentials.refreshAfterRejection("one").token())
        .as("already replaced")
        .isEqualTo("two");
    assertThat(credentials.refreshAfterRejection("two").token()).isEqualTo("three");
  }

  @Test
  @Tag("slow")
  void concurrentRequestsAreRetriedWithOneNewTokenAfter401() throws Exception {

    fixture.acceptOnlyToken("two");
    fixture.setPluginStatus(
        Map.of("token", "one", "expirationTimestamp", "2999-01-01T00:00:00+01:00"));
    try (var connection = ApiConnection.open(fixture.serveAndWrite(fixture.pluginUser()))) {
      fixture.setPluginStatus(Map.of("token", "two"));
      var api = connection.api();
      var threads = Executors.newCachedThreadPool();
      Callable<Integer> put = () -> api.send("PUT", "/x", "a/b", "{}").status();
      var statuses = threads.invokeAll(Collections.nCopies(5, put));
      threads.shutdown();
      assertThat(statuses).map(Future::get).containsOnly(200);
      assertThat(fixture.pluginRuns()).as("at the start, and after the 401").isEqualTo(2);

      fixture.reject(exchange -> true);
      assertThat(api.send("GET", "/x", "", "").status()).isEqualTo(401);
    }
  }

  @Test
  void aTokenFileIsRereadAfter401() throws Exception {

    fixture.acceptOnlyToken("two");
    Path file = Files.writeString(folder.resolve("token"), "one");
    try (var connection = ApiConnection.open(fixture.serveAndWrite("{tokenFile: token}"))) {
      Files.writeString(file, "two");
      assertRequestSucceeds(connection);
    }
  }

  /** Writes a kubeconfig with this user, whom the fixture names "u", and reads its credentials. */
  private Credentials credentialsOf(String user) throws Exception {
    var kubeconfig =
        new Kubeconfig(List.of(fixture.write(/* cluster= */ "{}", user)), new ConnectionFlags());
    return new Credentials(
        () ->
            kubeconfig.readCredentials(
                /* userName= */ "u", /* cluster= */ JsonNodeFactory.instance.objectNode()),
        clock);
  }
}
