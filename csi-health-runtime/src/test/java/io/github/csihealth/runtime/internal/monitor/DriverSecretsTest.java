package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.MonitorFixture;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.TestSecrets;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Which Secret a monitor sends with each call to its driver. */
@Timeout(600)
class DriverSecretsTest {

  private static final String BACKEND = "backend";

  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final FakeDriver driver = fixture.driver();

  @BeforeEach
  void createSecretAndOfferOnlyPerVolumeCalls() {
    TestSecrets.secret(server, BACKEND, "userKey", "s3cret");
    driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
  }

  /** Unlike the fixture's source, this one lacks the option {@link CsiSource#withVolumeSecrets}. */
  private CsiSource sourceWithoutVolumeSecrets() {
    return CsiSource.of(driver.channel());
  }

  /** Adds an unhealthy PVC whose PV names this Secret. */
  private void addClaimWithSecret(String name, String secret) {
    fixture.addClaim(name, DISK_SLOW);
    TestSecrets.nameSecret(server, name, secret);
  }

  @Test
  void eachCallForAVolumeHasTheSecretThatItsPersistentVolumeNames() {
    for (int i = 0; i < 20; i++) {
      addClaimWithSecret("data-" + i, BACKEND);
    }
    fixture.addClaim("no-secret", DISK_SLOW);
    fixture.start();
    fixture.awaitHealth("no-secret", "Degraded/DiskSlow");
    fixture.awaitPolls(2);
    assertThat(driver.requests(GET_VOLUME_HEALTH))
        .hasSizeGreaterThan(20)
        .allSatisfy(get ->
            assertThat(get.getSecretsMap())
                .isEqualTo(
                    get.getVolumeId().equals("no-secret")
                        ? Map.of()
                        : Map.of("userKey", "s3cret")));
    assertThat(server.requestCount("get", "secrets", ""))
        .as("all volumes share the Secret")
        .isLessThan(20);
  }

  @Test
  void manyUnusableSecretsAreAFewLines() {
    for (int i = 0; i < 10; i++) {
      addClaimWithSecret("data-" + i, "missing-" + i);
    }
    fixture.start();
    fixture.awaitPolls(1);
    assertThat(log.lines())
        .filteredOn(line -> line.startsWith("WARNING Secret"))
        .as("the log allows a burst of three lines on one topic")
        .hasSize(3);
  }

  @Test
  void aVolumeWhoseSecretIsMissingKeepsItsHealthAndOthersGoOn() {
    addClaimWithSecret("data", BACKEND);
    addClaimWithSecret("locked", "missing");
    server.setHealth(
        "shop", "locked", Instant.now(), new VolumeHealthCondition(INACCESSIBLE, "Gone", ""));
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    fixture.awaitPolls(2);
    assertThat(fixture.conditions("locked")).containsExactly("Inaccessible/Gone");
    assertThat(driver.requests(GET_VOLUME_HEALTH))
        .allMatch(get -> get.getVolumeId().equals("data"));
  }

  @Test
  void eachListHasItsSecret() {
    driver.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
    fixture.setSource(fixture.source().withListSecret(TestSecrets.NAMESPACE, BACKEND));
    fixture.addClaim("data", DISK_SLOW);
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    eventually("more lists", () -> driver.calls(LIST_VOLUME_HEALTH) > 2);
    assertThat(driver.requests(LIST_VOLUME_HEALTH))
        .allSatisfy(
            list -> assertThat(list.getSecretsMap()).isEqualTo(Map.of("userKey", "s3cret")));
  }

  @Test
  void thePollersOwnSecretsAreSentWithoutTheOptionForVolumeSecrets() {
    fixture.setSource(sourceWithoutVolumeSecrets());
    fixture.setPollerOptions(poller -> poller.withSecrets(volume -> Map.of("key", "own")));
    addClaimWithSecret("data", BACKEND);
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    assertThat(driver.requests(GET_VOLUME_HEALTH))
        .allSatisfy(get -> assertThat(get.getSecretsMap()).isEqualTo(Map.of("key", "own")));
  }

  @Test
  void theSecretOfAnotherDriversVolumeWithTheSameHandleIsNotSent() {
    fixture.addClaim("data", DISK_SLOW);
    server.boundClaim("shop", "foreign", "other.example.com", /* volumeHandle= */ "data");
    TestSecrets.nameSecret(server, "foreign", BACKEND);

    startAndAssertNoSecretIsRead();
  }

  @Test
  void theSecretOfAnUnboundVolumeWithTheSameHandleIsNotSent() {
    fixture.addClaim("data", DISK_SLOW);
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "unbound"},
         "spec": {"csi": {"driver": "%s", "volumeHandle": "data",
           "controllerExpandSecretRef": {"namespace": "storage", "name": "backend"}}}}
        """
            .formatted(driver.name()));

    startAndAssertNoSecretIsRead();
  }

  @Test
  void withoutTheOptionNoVolumesSecretIsRead() {
    fixture.setSource(sourceWithoutVolumeSecrets());
    addClaimWithSecret("data", BACKEND);

    startAndAssertNoSecretIsRead();
  }

  private void startAndAssertNoSecretIsRead() {
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    assertThat(driver.requests(GET_VOLUME_HEALTH)).allMatch(get -> get.getSecretsCount() == 0);
    assertThat(server.requestCount("get", "secrets", "")).isZero();
  }

  @Test
  void aListSecretDoesNotEnableTheSecretsOfVolumes() {
    fixture.setSource(sourceWithoutVolumeSecrets().withListSecret("storage", "lists"));
    TestSecrets.secret(server, "lists", "userKey", "other");
    addClaimWithSecret("data", BACKEND);
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");

    assertThat(driver.requests(GET_VOLUME_HEALTH))
        .noneMatch(get -> get.getSecretsMap().containsValue("s3cret"));
  }

  @Test
  void theSecretOfADeletedVolumeIsNoLongerSentForItsHandle() {
    fixture.addClaim("data", DISK_SLOW);
    String volume =
        server.boundClaim("shop", "twin", driver.name(), /* volumeHandle= */ "data").volumeName();
    TestSecrets.nameSecret(server, "twin", BACKEND);
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    assertThat(driver.requests(GET_VOLUME_HEALTH)).allMatch(get -> get.getSecretsCount() == 1);

    server.delete("persistentvolumes", "", volume);
    eventually(
        "a call has no secret",
        () ->
            driver.requests(GET_VOLUME_HEALTH).stream()
                .anyMatch(get -> get.getSecretsCount() == 0));
  }
}
