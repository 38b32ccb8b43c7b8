package io.github.csihealth.runtime.internal.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.TestSecrets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecretsTest {

  private static final SecretName NAME = new SecretName("storage", "backend");

  /** What a Secret is needed for. Like "volume vol-1", this only appears in warnings. */
  private static final String FOR_LISTS = "lists";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  private final List<String> problems = new ArrayList<>();

  private final ManualTicker ticker = new ManualTicker();

  private final Gateway gateway = new Gateway(server.url());

  private final Secrets secrets =
      new Secrets(TestCallers.of(gateway), ticker, (topic, problem) -> problems.add(problem));

  private void createAndRead(String value) {
    TestSecrets.secret(server, NAME.name(), "key", value);
    secrets.get(NAME, "volume vol-1");
  }

  private void expireCache() {
    ticker.advance(Duration.ofSeconds(61)); // A read is cached for a minute.
  }

  /** Gets the Secret three times within 59 s: each call must fail, and only one be logged. */
  private void assertRefusedAndLoggedOnce(String... reasons) {
    problems.clear();
    for (int seconds : List.of(0, 0, 59)) {
      ticker.advance(Duration.ofSeconds(seconds));
      assertThatThrownBy(() -> secrets.get(NAME, "volume vol-1"))
          .isInstanceOf(IllegalStateException.class);
    }
    assertThat(problems)
        .singleElement(InstanceOfAssertFactories.STRING)
        .startsWith("Secret storage/backend for volume vol-1 cannot be used: ")
        .contains(reasons);
  }

  @Test
  void aSecretIsReadOnceInAMinute() {
    TestSecrets.secret(server, NAME.name(), "key", "old");
    assertThat(secrets.get(NAME, "volume vol-1")).isEqualTo(Map.of("key", "old"));
    server.delete("secrets", "storage", "backend");
    TestSecrets.secret(server, NAME.name(), "key", "new");
    ticker.advance(Duration.ofSeconds(59));
    assertThat(secrets.get(NAME, "volume vol-2")).isEqualTo(Map.of("key", "old"));
    ticker.advance(Duration.ofSeconds(1));
    assertThat(secrets.get(NAME, "volume vol-1")).isEqualTo(Map.of("key", "new"));
    assertThat(server.requests())
        .hasSize(2)
        .allMatch(ApiRequest.matching("get", "secrets", "")); // Other verbs need more permissions.
  }

  @Test
  void anUnreadableSecretIsReportedOnceAMinuteWithARemedy() {
    assertRefusedAndLoggedOnce("it does not exist: create it");
    expireCache();
    server.failNext(1, request -> true, Fault.status(403, "Forbidden").withMessage("may not get"));
    assertRefusedAndLoggedOnce(
        "403 may not get [GET /api/v1/namespaces/storage/secrets/backend]: allow get on this Secret");
    expireCache();
    server.failNext(1, request -> true, Fault.status(500, "InternalError"));
    assertRefusedAndLoggedOnce("500");
    expireCache();
    server.failNext(9, request -> true, Fault.cut()); // The client tries more than once.
    assertRefusedAndLoggedOnce("Exception");
    server.clearFaults();
    expireCache();
    TestSecrets.secret(server, NAME.name(), "key", "good");
    assertThat(secrets.get(NAME, "volume vol-1")).isEqualTo(Map.of("key", "good"));
  }

  @Test
  void aBinarySecretIsRejectedAndNotQuoted() {
    // The value is U+00FF and half of another character.
    server.create(
        "{\"kind\":\"Secret\",\"metadata\":{\"namespace\":\"storage\",\"name\":\"backend\"},\"data\":{\"key\":\"w7/D\"}}");
    assertRefusedAndLoggedOnce("not all text");
    assertThat(problems.get(0)).doesNotContain("w7/D", "\u00ff");
  }

  @Test
  void theLastContentIsUsedForAnHourOfAnOutage() {
    createAndRead("old");
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(500, "InternalError"));
    for (int minutes : List.of(11, 12, 12, 12, 12)) { // Several reads, over 59 minutes in all.
      ticker.advance(Duration.ofMinutes(minutes));
      assertThat(secrets.get(NAME, "volume vol-1")).isEqualTo(Map.of("key", "old"));
    }
    assertThat(problems).isNotEmpty().allMatch(line -> line.contains("using its last content"));
    ticker.advance(Duration.ofMinutes(1));
    assertRefusedAndLoggedOnce("500");
    server.clearFaults();
    expireCache();
    assertThat(secrets.get(NAME, "volume vol-1")).isEqualTo(Map.of("key", "old"));
  }

  @Test
  void aSecretThatWasForbiddenIsNotUsedInALaterOutage() {
    createAndRead("old");
    for (int status : List.of(403, 500)) {
      expireCache();
      server.failNext(1, request -> true, Fault.status(status, "Injected"));
      assertRefusedAndLoggedOnce(String.valueOf(status));
    }
  }

  /** A Secret is known once it has been read. The pause lasts a minute, as long as the cache. */
  @Test
  void aReadWithoutAResponsePausesOnlyTheReadsOfKnownSecrets() {
    var known = new SecretName("storage", "known");
    var added = new SecretName("storage", "added");
    List.of(NAME, known, added)
        .forEach(name -> TestSecrets.secret(server, name.name(), "key", "value"));
    List.of(NAME, known).forEach(name -> secrets.get(name, FOR_LISTS));
    expireCache();
    server.failNext(Integer.MAX_VALUE, request -> request.name().equals(NAME.name()), Fault.cut());
    for (SecretName name : List.of(NAME, known, added)) {
      assertThat(secrets.get(name, FOR_LISTS)).isEqualTo(Map.of("key", "value"));
    }
    assertThat(server.requests()).filteredOn(request -> request.name().equals("known")).hasSize(1);
    expireCache();
    secrets.get(known, FOR_LISTS);
    assertThat(server.requests()).filteredOn(request -> request.name().equals("known")).hasSize(2);
  }

  @ParameterizedTest
  @MethodSource("io.github.csihealth.runtime.testing.Gateway#bodies")
  void theLastContentIsUsedWhileAGatewayResponds(String body) {
    createAndRead("old");
    for (int status : List.of(200, 404)) {
      expireCache();
      gateway.respondTo(".*", status, body);
      assertThat(secrets.get(NAME, "volume vol-1")).isEqualTo(Map.of("key", "old"));
    }
    assertThat(problems).hasSize(2).allMatch(line -> line.contains("using its last content"));

    gateway.forwardAll();
    server.delete("secrets", "storage", "backend");
    expireCache();
    assertRefusedAndLoggedOnce("it does not exist");
  }

  @ParameterizedTest
  @MethodSource("io.github.csihealth.runtime.testing.Gateway#bodies")
  void aGatewaysSuccessIsNoEmptySecret(String body) {
    gateway.respondTo(".*", 200, body);
    assertRefusedAndLoggedOnce("not a Secret");
  }

  /** A bare 404 means "missing" here, because the Secret has never been read. */
  @Test
  void aMockMaySendABare404OrASecretWithoutMetadata() {
    gateway.respondTo(".*", 404, "");
    assertRefusedAndLoggedOnce("it does not exist");
    expireCache();
    gateway.respondTo(".*", 200, "{\"data\": {\"key\": \"bmV3\"}}"); // Base64 for "new".
    assertThat(secrets.get(NAME, "volume vol-1")).isEqualTo(Map.of("key", "new"));
  }

  @ParameterizedTest
  @CsvSource({
    // status, body, reason in the warning; empty means any
    "200, <html>, not a Secret",
    "403, <html>, ''",
    "404, <html>, ''",
    "404, default backend, ''",
    "404, '{\"kind\": \"Status\", \"details\": {\"name\": \"another\"}}', ''",
    "429, slow down, ''",
    "502, '', ''"
  })
  void theLastContentIsUsedForOnlyAnHourWhileAGatewayResponds(
      int status, String body, String reason) {
    createAndRead("old");
    gateway.respondTo(".*", status, body);

    for (int minute = 1; minute < 60; minute++) {
      ticker.advance(Duration.ofMinutes(1));
      assertThat(secrets.get(NAME, FOR_LISTS)).isEqualTo(Map.of("key", "old"));
    }
    ticker.advance(Duration.ofMinutes(1));
    assertRefusedAndLoggedOnce(reason);
  }

  @Test
  void aPausedReadDoesNotExtendTheHour() {
    createAndRead("old");
    gateway.respondTo(".*", 200, Gateway.PAGE);
    ticker.advance(Duration.ofMinutes(59));
    // The failed read of another Secret pauses the reads of known ones.
    assertThatThrownBy(() -> secrets.get(new SecretName("storage", "other"), FOR_LISTS))
        .isInstanceOf(IllegalStateException.class);
    assertThat(secrets.get(NAME, FOR_LISTS)).isEqualTo(Map.of("key", "old"));

    ticker.advance(Duration.ofMinutes(1));
    assertRefusedAndLoggedOnce("not a Secret");
  }

  @ParameterizedTest
  @ValueSource(strings = {"old", "new"})
  void theHourCountsFromTheLatestRead(String latest) {
    createAndRead("old");
    server.delete("secrets", "storage", "backend");
    TestSecrets.secret(server, NAME.name(), "key", latest);
    ticker.advance(Duration.ofMinutes(30));
    secrets.get(NAME, FOR_LISTS);

    // For a Secret that was read before, a 404 that does not name it counts as an outage.
    gateway.respondTo(".*", 404, "");
    ticker.advance(Duration.ofMinutes(59));
    assertThat(secrets.get(NAME, FOR_LISTS)).isEqualTo(Map.of("key", latest));
  }

  @ParameterizedTest
  @CsvSource({
    // status, body, reason
    "403, '', allow get",
    "403, access denied, allow get",
    "403, {}, allow get",
    "404, '{\"kind\": \"Status\", \"details\": {\"name\": \"backend\"}}', does not exist"
  })
  void aForbiddenOrDeletedSecretIsDroppedAtOnceAndForGood(int status, String body, String reason) {
    createAndRead("old");

    expireCache();
    gateway.respondTo(".*", status, body);
    assertRefusedAndLoggedOnce(reason);
    expireCache();
    gateway.respondTo(".*", 503, "");
    assertRefusedAndLoggedOnce("503");
  }

  @Test
  void anErrorForOneSecretDelaysNoOther() {
    var other = new SecretName("storage", "other");
    TestSecrets.secret(server, other.name(), "key", "old");
    secrets.get(other, FOR_LISTS);
    server.delete("secrets", "storage", "other");
    TestSecrets.secret(server, other.name(), "key", "new");
    expireCache();
    gateway.respondTo(".*/backend", 503, "");
    assertThatThrownBy(() -> secrets.get(NAME, FOR_LISTS))
        .isInstanceOf(IllegalStateException.class);

    assertThat(secrets.get(other, FOR_LISTS)).isEqualTo(Map.of("key", "new"));
  }

  /** The values in "shop" are Base64 for "admin" and for U+00E4. */
  @Test
  void secretsOfTheSameNameInTwoNamespacesKeepAllTheirOwnValues() {
    TestSecrets.secret(server, NAME.name(), "key", "of storage");
    server.create(
        """
        {"kind": "Secret", "metadata": {"namespace": "shop", "name": "backend"},
         "data": {"user": "YWRtaW4=", "key": "w6Q="}}
        """);

    assertThat(secrets.get(NAME, FOR_LISTS)).isEqualTo(Map.of("key", "of storage"));
    assertThat(secrets.get(new SecretName("shop", "backend"), FOR_LISTS))
        .isEqualTo(Map.of("user", "admin", "key", "\u00e4"));
  }

  @Test
  void aTruncatedSecretIsNotQuoted() {
    gateway.respondTo(".*", 200, "{\"data\": {\"key\": \"czNjcmV0");
    assertRefusedAndLoggedOnce("not a Secret");
    assertThat(problems.get(0)).doesNotContain("czNjcmV0");
  }
}
