package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.FUTURE_STATUS;
import static io.github.csihealth.csi.CsiMessages.NO_STATUS;
import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.entry;
import static io.github.csihealth.csi.CsiMessages.health;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastLegacyPage;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.CsiMessages.legacyHealthy;
import static io.github.csihealth.csi.CsiMessages.page;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_CONDITION;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_LIST;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DATA_LOSS_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE_VALUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Which secrets the poller sends, and that it redacts them from all that a driver returns. An
 * unhealthy volume that the list omits gets a call of its own, as does each volume if lists fail.
 *
 * <p>A plain word under a key such as "pool" is a name, which is redacted only as a separate word.
 * Any other value is a credential, which is redacted within words too.
 */
class HealthPollerSecretsTest {

  private static final List<String> NO_VOLUMES = List.of();
  private static final List<String> NONE_UNHEALTHY = List.of();

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private HealthPoller poller =
      HealthPoller.on(driver.channel)
          .withSecrets(volume -> Map.of("key", "secret-of-" + volume))
          .withListSecrets(() -> Map.of("key", "secret-of-all"));

  @Test
  void eachCallIsSentItsOwnSecrets() {
    driver.scriptPages(page("t1"), lastPage());
    driver.scriptGet("v1", healthy("v1"));
    driver.scriptGet("v2", healthy("v2"));
    poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v1", "v2"));
    assertThat(driver.secrets)
        .isEqualTo(
            Map.of("v1", Map.of("key", "secret-of-v1"), "v2", Map.of("key", "secret-of-v2")));
    assertThat(driver.listRequests)
        .hasSize(2)
        .allMatch(list -> list.getSecretsMap().equals(Map.of("key", "secret-of-all")));
  }

  @Test
  void secretsThatTheDriverEchoesAreRedacted() {
    driver.scriptPages(
        lastPage(
            health("listed", entry(DEGRADED_VALUE, "Bad_secret-of-all", "with secret-of-all"))));
    driver.scriptGet(
        "called",
        health("called", entry(DEGRADED_VALUE, "secret-of-called", "with secret-of-called")));
    driver.scriptGet("failed", Status.INTERNAL.withDescription("secret-of-failed is wrong"));
    var reported = new ArrayList<VolumeHealthReport>();
    poller = poller.onReport((volume, report) -> reported.add(report));
    var reports = poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("called", "failed"));
    assertThat(reports).containsOnlyKeys("listed", "called");
    assertThat(reports.toString() + reported).contains("with ***").doesNotContain("secret");
    assertThat(poller.problem())
        .hasValue("ControllerGetVolumeHealth for volume failed: INTERNAL: *** is wrong");
  }

  @Test
  void aFailedLookupOfSecretsHasNoProblemCode() {
    poller =
        poller.withListSecrets(() -> {
          throw Status.UNAVAILABLE.asRuntimeException();
        });
    driver.failGetCapabilities(Status.INTERNAL);
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY); // Leaves a code, which the next poll must not keep.
    driver.offer(LIST, GET);
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
    assertThat(poller.problem().orElseThrow()).contains("the secrets for lists", "UNAVAILABLE");
    assertThat(poller.problemCodes()).isEmpty();
  }

  @Test
  void secretsAreRedactedOnEveryPage() {
    driver.scriptPages(
        page("t1"), lastPage(health("v1", entry(DEGRADED_VALUE, "Denied", "with secret-of-all"))));
    assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY).get("v1").faults())
        .hasToString("[Degraded/Denied: with ***]");
  }

  /** The problem is truncated to 300 characters, so some paddings put the cut into the secret. */
  @Test
  void truncatingTheProblemLeavesNoStartOfASecret() {
    driver.offer(GET);
    for (int padding = 200; padding < 300; padding++) {
      driver.scriptGet(
          "v1", Status.UNAVAILABLE.withDescription("x".repeat(padding) + " secret-of-v1 is wrong"));
      poller.poll(List.of("v1"), NONE_UNHEALTHY);
      assertThat(poller.problem().orElseThrow())
          .contains("xxx")
          .as("the end of the padding, followed by the first letter of the secret")
          .doesNotContain("x s");
    }
  }

  @Test
  void aFailedSecretLookupSkipsOnlyItsVolumeAndItsErrorIsRedacted() {
    driver.offer(GET);
    driver.scriptGet("v1", healthy("v1"));
    poller =
        poller.withSecrets(volume -> {
          if (volume.equals("v1")) {
            return Map.of("key", "secret-of-v1");
          }
          throw new IllegalStateException("found only secret-of-v1");
        });
    assertThat(poller.poll(List.of("v0", "v1"), NONE_UNHEALTHY)).containsOnlyKeys("v1");
    assertThat(driver.gets).containsExactly("v1");
    assertThat(poller.problem())
        .hasValue("the secrets for volume v0: java.lang.IllegalStateException: found only ***");
  }

  @Test
  void aFailedSecretLookupFailsTheList() {
    driver.scriptPages(lastPage(degraded("v1", "A")));
    poller =
        poller.withListSecrets(() -> {
          throw new IllegalStateException("the secret is gone");
        });
    assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isEmpty();
    assertThat(driver.listRequests).isEmpty();
    assertThat(poller.isConfirmed("v1")).isFalse();
    assertThat(poller.problem())
        .hasValue("the secrets for lists: java.lang.IllegalStateException: the secret is gone");
  }

  /** The legacy requests have no field for secrets. */
  @Test
  void secretsAreNotLookedUpForLegacyDrivers() {
    driver.offer(LEGACY_CONDITION, LEGACY_LIST, LEGACY_GET);
    driver.scriptPages(lastLegacyPage(legacyHealthy("v1")));
    driver.scriptGet("v2", Status.NOT_FOUND); // The list omits v2, so it gets a call.
    poller =
        poller
            .withSecrets(volume -> {
              throw new IllegalStateException("looked up");
            })
            .withListSecrets(() -> {
              throw new IllegalStateException("looked up");
            });
    assertThat(poller.poll(List.of("v1", "v2"), NONE_UNHEALTHY)).containsOnlyKeys("v1");
    assertThat(poller.problem()).hasValue("ControllerGetVolume for volume v2: NOT_FOUND");
  }

  @Test
  void aReasonThatContainsAPoolNameIsNotRedacted() {
    var secrets = Map.of("pool", "replicated");
    var ordinary = entry(DEGRADED_VALUE, "UnderReplicated", "a replica timed out");
    driver.scriptPages(lastPage(health("listed", ordinary)));
    driver.scriptGet("called", health("called", ordinary));
    var reports =
        poller
            .withSecrets(volume -> secrets)
            .withListSecrets(() -> secrets)
            .poll(NO_VOLUMES, /* unhealthy= */ List.of("called"));
    assertThat(reports.values())
        .hasSize(2)
        .containsOnly(HealthMapping.toReport(health("any", ordinary)));
  }

  @Test
  void aPoolNameInAProblemIsRedactedOnlyAsASeparateWord() {
    driver.offer(GET);
    driver.scriptGet("v1", Status.INTERNAL.withDescription("ReplicaTimeout in replica, BadSesame"));
    poller = poller.withSecrets(volume -> Map.of("pool", "replica", "key", "sesame"));
    poller.poll(List.of("v1"), NONE_UNHEALTHY);
    assertThat(poller.problem().orElseThrow()).endsWith("ReplicaTimeout in ***, Bad***");
  }

  @Test
  void theSecretOfAFailedListIsRedacted() {
    driver.scriptPages(Status.INTERNAL.withDescription("secret-of-all is wrong"));

    assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY)).isEmpty();

    assertThat(poller.problem().orElseThrow()).contains("*** is wrong").doesNotContain("secret");
  }

  @Test
  void theSecretOfAListIsRedactedFromTheErrorsOfLaterCalls() {
    driver.scriptPages(lastPage());
    driver.scriptGet("v1", Status.INTERNAL.withDescription("secret-of-all is wrong"));
    poller = poller.withSecrets(volume -> Map.of());

    poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v1"));

    assertThat(poller.problem().orElseThrow()).endsWith("INTERNAL: *** is wrong");
  }

  @Test
  void theSecretOfAThrottledListIsRedacted() {
    driver.scriptPages(Status.RESOURCE_EXHAUSTED.withDescription("secret-of-all is busy"));
    poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
    assertThat(poller.problem().orElseThrow()).endsWith("RESOURCE_EXHAUSTED: *** is busy");
  }

  @Test
  void theSecretsOfAllCallsAreRedactedFromTheProblemEvenIfTheirKeysAreTheSame() {
    // The codes differ, because the problem quotes only one error for each RPC and code.
    driver.scriptPages(Status.INTERNAL.withDescription("got Xq7rT2mZ"));
    driver.scriptGet("v1", Status.ABORTED.withDescription("got kL9wB4nC"));
    driver.scriptGet("v2", Status.UNKNOWN.withDescription("got Hs3pV8dY"));
    var passwords = Map.of("v1", "kL9wB4nC", "v2", "Hs3pV8dY");
    poller =
        poller
            .withListSecrets(() -> Map.of("password", "Xq7rT2mZ"))
            .withSecrets(volume -> Map.of("password", passwords.get(volume)));

    poller.poll(List.of("v1", "v2"), NONE_UNHEALTHY);

    assertThat(poller.problem().orElseThrow())
        .contains("INTERNAL: got ***", "ABORTED: got ***", "UNKNOWN: got ***");
  }

  /** The password changes between the two polls, while the token stays. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachEntryIsRedactedWithAllCurrentSecrets(boolean isListed) {
    var secrets = new HashMap<>(Map.of("token", "Hs3pV8dY"));
    poller = poller.withSecrets(volume -> secrets).withListSecrets(() -> secrets);
    for (String password : List.of("Xq7rT2mZ", "kL9wB4nC")) {
      secrets.put("password", password);
      var health =
          health(
              "v1",
              entry(DEGRADED_VALUE, "A", "got Hs3pV8dY"),
              entry(DEGRADED_VALUE, "Bad" + password, password));
      driver.scriptPages(isListed ? lastPage(health) : lastPage());
      driver.scriptGet("v1", health);

      assertThat(poller.poll(NO_VOLUMES, /* unhealthy= */ List.of("v1")))
          .containsEntry(
              "v1",
              HealthMapping.toReport(
                  health(
                      "v1",
                      entry(DEGRADED_VALUE, "A", "got ***"),
                      entry(DEGRADED_VALUE, "Bad***", "***"))));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {NO_STATUS, INACCESSIBLE_VALUE, DATA_LOSS_VALUE, FUTURE_STATUS})
  void anEntryOfAnyStatusIsRedacted(int status) {
    driver.scriptPages(
        lastPage(health("v1", entry(status, "secret-of-all", "with secret-of-all"))));
    assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY))
        .containsEntry(
            "v1", HealthMapping.toReport(health("v1", entry(status, "***", "with ***"))));
  }

  @Test
  void thePagesOfAFailedListAreRedacted() {
    driver.scriptPages(
        page("t1", health("v1", entry(DEGRADED_VALUE, "A", "with secret-of-all"))),
        Status.INTERNAL);
    assertThat(poller.poll(NO_VOLUMES, NONE_UNHEALTHY).get("v1").faults())
        .hasToString("[Degraded/A: with ***]");
  }

  @Test
  void eachResponseIsRedactedWithTheSecretOfItsOwnCall() {
    driver.offer(GET);
    var passwords = Map.of("v1", "kL9wB4nC", "v2", "Hs3pV8dY");
    passwords.forEach(
        (id, password) -> driver.scriptGet(id, health(id, entry(DEGRADED_VALUE, "A", password))));
    poller = poller.withSecrets(volume -> Map.of("password", passwords.get(volume)));

    assertThat(poller.poll(List.of("v1", "v2"), NONE_UNHEALTHY).values())
        .extracting(report -> report.faults().toString())
        .containsExactly("[Degraded/A: ***]", "[Degraded/A: ***]");
  }
}
