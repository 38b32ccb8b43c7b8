package io.github.csihealth.csi;

import static io.github.csihealth.csi.ScriptedDriver.GET;
import static io.github.csihealth.csi.ScriptedDriver.LIST;
import static io.github.csihealth.csi.ScriptedDriver.OLD_CONDITION;
import static io.github.csihealth.csi.ScriptedDriver.OLD_GET;
import static io.github.csihealth.csi.ScriptedDriver.OLD_LIST;
import static io.github.csihealth.csi.ScriptedDriver.degraded;
import static io.github.csihealth.csi.ScriptedDriver.entry;
import static io.github.csihealth.csi.ScriptedDriver.health;
import static io.github.csihealth.csi.ScriptedDriver.oldPage;
import static io.github.csihealth.csi.ScriptedDriver.page;
import static io.github.csihealth.csi.ScriptedDriver.volume;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HealthPollerSecretsTest {

  private static final List<String> NONE = List.of();

  private final ScriptedDriver driver = new ScriptedDriver();
  private final HealthPoller poller =
      HealthPoller.on(driver.channel)
          .withSecrets(volume -> Map.of("key", "secret-of-" + volume))
          .withListSecrets(() -> Map.of("key", "secret-of-all"));

  @AfterEach
  void stop() {
    driver.close();
  }

  @Test
  void eachCallIsSentItsOwnSecrets() {
    driver.lists(page("t1"), page(""));
    driver.answers.put("v1", health("v1"));
    driver.answers.put("v2", health("v2"));
    poller.poll(NONE, List.of("v1", "v2"));
    assertThat(driver.secrets)
        .isEqualTo(
            Map.of("v1", Map.of("key", "secret-of-v1"), "v2", Map.of("key", "secret-of-v2")));
    assertThat(driver.lists)
        .hasSize(2)
        .allMatch(list -> list.getSecretsMap().equals(Map.of("key", "secret-of-all")));
  }

  @Test
  void secretsThatTheDriverEchoesAreRedacted() {
    driver.lists(page("", health("listed", entry(1, "Bad_secret-of-all", "with secret-of-all"))));
    driver.answers.put("got", health("got", entry(1, "secret-of-got", "with secret-of-got")));
    driver.answers.put("failed", Status.INTERNAL.withDescription("secret-of-failed is wrong"));
    var told = new ArrayList<VolumeHealthReport>();
    var poller = this.poller.onReport((volume, report) -> told.add(report));
    var reports = poller.poll(NONE, List.of("got", "failed"));
    assertThat(reports).containsOnlyKeys("listed", "got");
    assertThat(reports.toString() + told).contains("with ***").doesNotContain("secret");
    assertThat(poller.problem())
        .hasValue("ControllerGetVolumeHealth for volume failed: INTERNAL: *** is wrong");
  }

  @Test
  void aFailedLookupOfSecretsHasNoProblemCode() {
    var poller =
        this.poller.withListSecrets(
            () -> {
              throw Status.UNAVAILABLE.asRuntimeException();
            });
    driver.capabilities = Status.INTERNAL;
    poller.poll(NONE, NONE);
    driver.capabilities = List.of(LIST, GET);
    poller.poll(NONE, NONE);
    assertThat(poller.problem().orElseThrow()).contains("the secrets for lists", "UNAVAILABLE");
    assertThat(poller.problemCodes()).isEmpty();
  }

  @Test
  void secretsAreRedactedOnEveryPage() {
    driver.lists(page("t1"), page("", health("v1", entry(1, "Denied", "with secret-of-all"))));
    assertThat(poller.poll(NONE, NONE).get("v1").conditions())
        .hasToString("[Degraded/Denied: with ***]");
  }

  @Test
  void truncatingTheProblemLeavesNoStartOfASecret() {
    driver.capabilities = List.of(GET);
    for (int padding = 200; padding < 300; padding++) {
      driver.answers.put(
          "v1", Status.UNAVAILABLE.withDescription("x".repeat(padding) + " secret-of-v1 is wrong"));
      poller.poll(List.of("v1"), NONE);
      assertThat(poller.problem().orElseThrow()).contains("xxx").doesNotContain("x s");
    }
  }

  @Test
  void aFailedSecretLookupSkipsOnlyItsVolume() {
    driver.capabilities = List.of(GET);
    driver.answers.put("v1", health("v1"));
    var poller =
        this.poller.withSecrets(
            volume -> {
              if (volume.equals("v1")) {
                return Map.of("key", "known");
              }
              throw new IllegalStateException("nothing like known for " + volume);
            });
    assertThat(poller.poll(List.of("v0", "v1"), NONE)).containsOnlyKeys("v1");
    assertThat(driver.gets).containsExactly("v1");
    assertThat(poller.problem())
        .hasValue(
            "the secrets for volume v0: java.lang.IllegalStateException: nothing like *** for v0");
  }

  @Test
  void aFailedSecretLookupFailsTheList() {
    driver.lists(page("", degraded("v1", "A")));
    var poller =
        this.poller.withListSecrets(
            () -> {
              throw new IllegalStateException("the secret is gone");
            });
    assertThat(poller.poll(NONE, NONE)).isEmpty();
    assertThat(driver.lists).isEmpty();
    assertThat(poller.isConfirmed("v1")).isFalse();
    assertThat(poller.problem())
        .hasValue("the secrets for lists: java.lang.IllegalStateException: the secret is gone");
  }

  /** The legacy requests have no field for secrets. */
  @Test
  void secretsAreNotLookedUpForLegacyDrivers() {
    driver.capabilities = List.of(OLD_CONDITION, OLD_LIST, OLD_GET);
    driver.lists(oldPage("", volume("v1", "")));
    driver.answers.put("v2", Status.NOT_FOUND);
    var poller =
        this.poller
            .withSecrets(volume -> Map.of(volume, volume.substring(100)))
            .withListSecrets(() -> Map.of("key", "v1".substring(100)));
    assertThat(poller.poll(List.of("v1", "v2"), NONE)).containsOnlyKeys("v1");
    assertThat(poller.problem()).hasValue("ControllerGetVolume for volume v2: NOT_FOUND");
  }

  @Test
  void aReasonThatContainsAPoolNameIsNotRedacted() {
    var secrets = Map.of("pool", "replicated");
    var ordinary = entry(1, "UnderReplicated", "a replica timed out");
    driver.lists(page("", health("listed", ordinary)));
    driver.answers.put("got", health("got", ordinary));
    var reports =
        poller
            .withSecrets(volume -> secrets)
            .withListSecrets(() -> secrets)
            .poll(NONE, List.of("got"));
    assertThat(reports.values())
        .hasSize(2)
        .containsOnly(HealthMapping.toReport(health("any", ordinary)));
  }

  @Test
  void aPoolNameInAProblemIsRedactedOnlyAsASeparateWord() {
    driver.capabilities = List.of(GET);
    driver.answers.put(
        "v1", Status.INTERNAL.withDescription("ReplicaTimeout in replica, BadSesame"));
    var poller = this.poller.withSecrets(volume -> Map.of("pool", "replica", "key", "sesame"));
    poller.poll(List.of("v1"), NONE);
    assertThat(poller.problem().orElseThrow()).endsWith("ReplicaTimeout in ***, Bad***");
  }

  @Test
  void onFailureIsCalledForEachKindOfFailedCall() {
    driver.capabilities = List.of(GET);
    driver.answers.put("good", health("good"));
    driver.answers.put("error", Status.INTERNAL);
    driver.answers.put("wrong", health("another"));
    var failed = new ArrayList<String>();
    poller
        .withSecrets(volume -> Map.of("key", volume.substring(4)))
        .onFailure(failed::add)
        .poll(List.of("good", "error", "wrong", "v"), NONE);
    assertThat(failed).containsExactlyInAnyOrder("error", "wrong", "v");
  }

  @Test
  void theSecretOfAFailedListIsRedacted() {
    driver.lists(Status.INTERNAL.withDescription("secret-of-all is wrong"));

    assertThat(poller.poll(NONE, NONE)).isEmpty();

    assertThat(poller.problem().orElseThrow()).contains("*** is wrong").doesNotContain("secret");
  }

  @Test
  void theSecretOfAListIsRedactedFromTheErrorsOfLaterCalls() {
    driver.lists(page(""));
    driver.answers.put("v1", Status.INTERNAL.withDescription("secret-of-all is wrong"));
    var poller = this.poller.withSecrets(volume -> Map.of());

    poller.poll(NONE, List.of("v1"));

    assertThat(poller.problem().orElseThrow()).endsWith("INTERNAL: *** is wrong");
  }

  @Test
  void theSecretOfAThrottledListIsRedacted() {
    driver.lists(Status.RESOURCE_EXHAUSTED.withDescription("secret-of-all is busy"));
    poller.poll(NONE, NONE);
    assertThat(poller.problem().orElseThrow()).endsWith("RESOURCE_EXHAUSTED: *** is busy");
  }

  @Test
  void theSecretsOfAllCallsAreRedactedFromTheProblemEvenIfTheirKeysAreTheSame() {
    driver.lists(Status.INTERNAL.withDescription("got Xq7rT2mZ"));
    driver.answers.put("v1", Status.ABORTED.withDescription("got kL9wB4nC"));
    driver.answers.put("v2", Status.UNKNOWN.withDescription("got Hs3pV8dY"));
    var passwords = Map.of("v1", "kL9wB4nC", "v2", "Hs3pV8dY");
    var poller =
        this.poller
            .withListSecrets(() -> Map.of("password", "Xq7rT2mZ"))
            .withSecrets(volume -> Map.of("password", passwords.get(volume)));

    poller.poll(List.of("v1", "v2"), NONE);

    assertThat(poller.problem().orElseThrow())
        .contains("INTERNAL: got ***", "ABORTED: got ***", "UNKNOWN: got ***");
  }

  /** The hash is that of the redacted reason, so it does not depend on the secret. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachEntryIsRedactedWithAllCurrentSecrets(boolean isListed) {
    var secrets = new HashMap<>(Map.of("token", "Hs3pV8dY"));
    var poller = this.poller.withSecrets(volume -> secrets).withListSecrets(() -> secrets);
    for (String password : List.of("Xq7rT2mZ", "kL9wB4nC")) {
      secrets.put("password", password);
      var health =
          health("v1", entry(1, "A", "got Hs3pV8dY"), entry(1, "Bad" + password, password));
      driver.lists(isListed ? page("", health) : page(""));
      driver.answers.put("v1", health);

      assertThat(poller.poll(NONE, List.of("v1")))
          .containsEntry(
              "v1",
              HealthMapping.toReport(
                  health("v1", entry(1, "A", "got ***"), entry(1, "Bad***", "***"))));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 3, 99})
  void anEntryOfAnyStatusIsRedacted(int status) {
    driver.lists(page("", health("v1", entry(status, "secret-of-all", "with secret-of-all"))));
    assertThat(poller.poll(NONE, NONE))
        .containsEntry(
            "v1", HealthMapping.toReport(health("v1", entry(status, "***", "with ***"))));
  }

  @Test
  void thePagesOfAFailedListAreRedacted() {
    driver.lists(page("t1", health("v1", entry(1, "A", "with secret-of-all"))), Status.INTERNAL);
    assertThat(poller.poll(NONE, NONE).get("v1").conditions())
        .hasToString("[Degraded/A: with ***]");
  }

  @Test
  void eachResponseIsRedactedWithTheSecretOfItsOwnCall() {
    driver.capabilities = List.of(GET);
    var passwords = Map.of("v1", "kL9wB4nC", "v2", "Hs3pV8dY");
    passwords.forEach(
        (id, password) -> driver.answers.put(id, health(id, entry(1, "A", password))));
    var poller = this.poller.withSecrets(volume -> Map.of("password", passwords.get(volume)));

    assertThat(poller.poll(List.of("v1", "v2"), NONE).values())
        .extracting(report -> report.conditions().toString())
        .containsExactly("[Degraded/A: ***]", "[Degraded/A: ***]");
  }
}
