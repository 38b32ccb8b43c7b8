package io.github.csihealth.csi;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How {@link RedactedText} finds known secrets in free text. A text of at least 125 bytes may have
 * been truncated to CSI's limit of 128, so the mere start of a secret is redacted at its end.
 *
 * <p>An entry of a Secret is a <i>name</i> if both its key and its value look like one, as in
 * {@code pool: replicated}. A name is redacted only unchanged and as a separate word. Any other
 * entry is a <i>credential</i>, whose parts and altered forms are redacted too.
 */
class RedactedTextSearchTest {
  /** A key of several lines, a value from a file, and a password. */
  private static final List<String> SECRETS =
      List.of("-----BEGIN KEY-----\nMIIEvQIBADANBg\nkqhkiG9w0BAQEF\n", "hunter22\n", "s3cret-Pw!");

  @Test
  void secretsAreRemovedFromAnyText() {
    assertThat(RedactedText.of("user joe, password joe1", List.of("joe", "joe1", "")))
        .isEqualTo("user ***, password ***");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        // text | redacted
        "no user with s3cret-Pw!       | no user with ***",
        "loginFailedForS3cretPw        | loginFailedFor***",
        // This text is too short to have been truncated within the secret.
        "it ends with s3cret           | it ends with s3cret",
        "'hunter22' is refused         | '***' is refused",
        "line 2 is MIIEvQIBADANBg, odd | line 2 is ***, odd",
        "the disk is healthy           | the disk is healthy",
      })
  void reformattedSecretsAreRedacted(String text, String redacted) {
    assertThat(RedactedText.of(text, SECRETS)).isEqualTo(redacted);
  }

  @Test
  void theStartOfASecretIsRemovedFromTheEndOfALongText() {
    String start = "x".repeat(120) + " "; // Makes the text long enough to have been truncated.
    assertThat(RedactedText.of(start + "s3cr...", SECRETS)).isEqualTo(start + "***...");
    // A lone surrogate has no UTF-8 form, which must not break the count of bytes.
    assertThat(RedactedText.of(start + "\ud800 s3cret", SECRETS)).isEqualTo(start + "\ud800 ***");
  }

  @Test
  void secretsThatOverlapAreRemovedWhole() {
    assertThat(RedactedText.of("x abcd1234 x", List.of("abcd12", "cd1234"))).isEqualTo("x *** x");
  }

  @Test
  void aShortSecretIsRemovedWhereItStandsAlone() {
    assertThat(RedactedText.of("user a: 1 of 3 replicas is down", List.of("a", "1")))
        .isEqualTo("user ***: *** of 3 replicas is down");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // value | text
        "replicated | ReplicaTimeout: a replica timed out, cannot replicate",
        "replicated-pool-01 | UnderReplicated: replication is 40 s behind",
        "csi-disk-provisioner | ThinProvisioningFull: the provisioner is over-provisioned",
        "admin | ask an administrator about the bad minor number",
        "health | it looks healthy",
        "https://controller.example.com:8443 | ControllerOffline: the controller is down",
        "-----BEGIN PRIVATE KEY----- MIIEvQIBADANBg | PrivateKeyExpired",
        "{\"endpoint\": \"a\", \"skipCertificateCheck\": 1} | CertificateExpired at the endpoint",
      })
  void textThatOnlyResemblesASecretIsKept(String value, String text) {
    assertThat(RedactedText.of(text, List.of(value))).isEqualTo(text);
  }

  @Test
  void aPoolNameIsRedactedOnlyAsASeparateWord() {
    String text = "UnderReplicated in replicated";
    assertThat(RedactedText.withoutValues(Map.of("pool", "replicated\n")).apply(text))
        .isEqualTo("UnderReplicated in ***");
    // Under any of these keys, the same value is a credential.
    for (String key : List.of("password", "password-of-admin", "anything")) {
      assertThat(RedactedText.withoutValues(Map.of(key, "replicated")).apply(text))
          .isEqualTo("Under*** in ***");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // value | text | redacted
        "sunshine | wrong: sunshine. | wrong: ***.",
        "Zq81xW0pLk27 | badq81xw0plkey | bad***ey",
        "xkqzvbnmwpld | got kqzvbnmw | got ***",
        "u7x2k | FORU7X2KX | FOR***X",
        "Sunflower2024 | got Sunflower20 | got ***",
        "open sesame | BadCHAPOpenSesame | BadCHAP***",
        "my pass | login -pmy pass | login -p***",
        "correct-horse-battery-staple | got horse battery | got ***",
        "correct-horse-battery-staple | xcorrecthorsebatteryx | x***x",
        "correct-horse-battery-staple | got correct-h... twice | got ***... twice",
        "{\"password\": \"sun@shine\"} | password is sun@shine | password is ***",
        "password = sun shine | got sun shine | got ***",
        "smb://joe:sunshine@files | got sunshine | got ***",
        "joe:sunshine:files | got sunshine | got ***",
        "Bearer sunshine | got sunshine | got ***",
      })
  void credentialsAreRemovedUnderAnyKey(String value, String text, String redacted) {
    for (String key : List.of("password", "pool", "user", "x")) {
      assertThat(RedactedText.withoutValues(Map.of(key, value)).apply(text))
          .as(key)
          .isEqualTo(redacted);
    }
  }

  /** Each comment states a rule. The rows below it have the shortest match that the rule finds. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // secret | text | redacted
        // Four letters of a word, unchanged, at the end of another word.
        "root | in a chroot | in a ch***",
        // Four letters in another case, as a whole word.
        "root | as ROOT | as ***",
        // Four characters that look random, unchanged, anywhere.
        "!X9y | !X9yabc | ***abc",
        // Eight letters of a word, unchanged, anywhere.
        "sunshine | xsunshinex | x***x",
        // Any eight consecutive letters and digits that include a digit.
        "Sunflower2024 | xflower20x | x***x",
        "pool7-sunshine | x7sunshinx | x***x",
        // Any 16 consecutive letters.
        "correct-horse-battery-staple | xcorrecthorsebattx | x***x",
        // Eight consecutive letters before an ellipsis.
        "correct-horse-battery-staple | got correct-h… twice | got ***… twice",
        // Another case, as a whole word in CamelCase.
        "sesame | BadCHAPSesame | BadCHAP***",
        "sesame | badSesameX | bad***X",
        // Another case, also with letters outside ASCII.
        "grüne wiese | got GRÜNE WIESE | got ***",
      })
  void theShortestMatchesAreRedacted(String secret, String text, String redacted) {
    assertThat(RedactedText.of(text, List.of(secret))).isEqualTo(redacted);
  }

  @ParameterizedTest
  @CsvSource({
    // secret, text
    "a, one replica failed",
    "a1, slot A-1",
    "sesame, OPENSESAME",
    "pin, pinned"
  })
  void aSecretWithinOtherWordsIsKeptIfItCouldBeThereByChance(String secret, String text) {
    assertThat(RedactedText.of(text, List.of(secret))).isEqualTo(text);
  }

  /**
   * A text that was truncated to 128 bytes has only 125 if the limit fell into a character of four
   * bytes.
   */
  @Test
  void theShortestTruncatedTextLosesTheStartOfASecret() {
    String start = "x".repeat(120) + " "; // With "s3cr", 125 bytes.
    assertThat(RedactedText.of(start + "s3cr", SECRETS)).isEqualTo(start + "***");
  }

  @Test
  void aTextCountsAsTruncatedByItsBytes() {
    String start = "\u00e9".repeat(60) + " "; // With "s3cr", 65 characters and 125 bytes.

    assertThat(RedactedText.of(start + "s3cr", SECRETS)).isEqualTo(start + "***");
  }

  @Test
  void aPassphraseIsRedactedWhereverItWasTruncated() {
    String start = "x".repeat(125) + " ";
    String secret = "unconventional-mountaineering";

    // Fewer than four letters are never redacted. A hyphen at the end stays.
    for (int length = 4; length <= secret.length(); length++) {
      assertThat(RedactedText.of(start + secret.substring(0, length), List.of(secret)))
          .isIn(start + "***", start + "***-");
    }
  }

  @ParameterizedTest
  @CsvSource({
    // secret, text, redacted
    "correct-horse-table-staple, got horse table, got ***",
    "correct-horse-barn-staple, got horse barn, got horse barn",
    "correct-mountaineer-staple, got mountaineer, got mountaineer"
  })
  void aPartOfAPassphraseNeedsTwoWordsAndTenLetters(String secret, String text, String redacted) {
    assertThat(RedactedText.of(text, List.of(secret))).isEqualTo(redacted);
  }

  @ParameterizedTest
  @CsvSource({
    // key, value, the form in which the text has the value
    "pool, fast, fast",
    "password, a1, a1",
    "password, s3c-Pw, S3CPW",
    "password, Zq81xW0pLk27, 81xW0pLk"
  })
  void everyOccurrenceIsRedacted(String key, String value, String form) {
    assertThat(RedactedText.withoutValues(Map.of(key, value)).apply(form + " or " + form))
        .isEqualTo("*** or ***");
  }

  @Test
  void theFieldsOfEachStructuredSecretAreRedacted() {
    assertThat(RedactedText.of("sunshine or daylight", List.of("joe:sunshine", "ann:daylight")))
        .isEqualTo("*** or ***");
  }

  /**
   * The value of a name has at most 24 characters, at most three digits, and no space. Its key ends
   * with a word such as "pool" or "user", and an optional "ID".
   */
  @ParameterizedTest
  @CsvSource({
    // key, value, isCredential
    "userID,    admin,                     false",
    "clusterID, east,                      false",
    "POOL,      east,                      false",
    "pool,      replicated-pool-for-data,  false",
    "pool,      replicated-pool-for-files, true",
    "pool,      east-123,                  false",
    "pool,      east-1234,                 true",
    "pool,      open sesame,               true",
    "poolLogin, east,                      true"
  })
  void onlyAShortPlainValueUnderTheKeyOfANameIsNoCredential(
      String key, String value, boolean isCredential) {
    assertThat(RedactedText.isCredential(key, value)).isEqualTo(isCredential);
  }

  @Test
  void anEntryIsACredentialUnlessItsKeyAndValueLookLikeAName() {
    assertThat(RedactedText.isCredential("pool", "replicated")).isFalse();
    assertThat(RedactedText.isCredential("password", "replicated")).isTrue();
    assertThat(RedactedText.isCredential("pool", "Zq81xW0pLk27")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"pass", "pw", "secret", "key", "token", "cred"})
  void aKeyThatMentionsACredentialHoldsOneEvenIfItEndsLikeAName(String word) {
    assertThat(RedactedText.isCredential("poolName", "sunshine")).isFalse();
    assertThat(RedactedText.isCredential(word + "Name", "sunshine")).isTrue();
  }

  /** Tries each run of ten letters or digits, in 500 random keys. */
  @Test
  void noPartOfAGeneratedKeyLeaks() {
    var random = new Random(1);
    var bytes = new byte[24];
    for (int i = 0; i < 500; i++) {
      random.nextBytes(bytes);
      String key = Base64.getEncoder().encodeToString(bytes);
      var redacted = RedactedText.withoutValues(Map.of("pool", key));
      String letters = key.replaceAll("\\W", "");
      for (int start = 0; start + 10 <= letters.length(); start++) {
        assertThat(redacted.apply(letters.substring(start, start + 10))).as(key).isEqualTo("***");
      }
    }
  }

  @Test
  void aTruncatedPassphraseIsRemoved() {
    String start = "x".repeat(120); // Makes the text long enough to have been truncated.
    assertThat(RedactedText.of(start + "correct hors", List.of("correct horse battery")))
        .isEqualTo(start + "***");
  }

  @ParameterizedTest
  @CsvSource({
    // key, redacted
    "dataset, ReplicaTimeout of ***",
    "transport, ReplicaTimeout of ***",
    "password, ***Timeout of ***",
    "chap, ***Timeout of ***"
  })
  void aPlainWordIsANameUnderAConfigurationKey(String key, String redacted) {
    assertThat(
            RedactedText.withoutValues(Map.of(key, "replica")).apply("ReplicaTimeout of replica"))
        .isEqualTo(redacted);
  }

  @ParameterizedTest
  @CsvSource({
    // key, text, redacted
    // These two keys may be the name of the user whose password is the value.
    "admin, BadHunter2 for HUNTER2, Bad*** for ***",
    "account, BadHunter2 for HUNTER2, Bad*** for ***",
    // These two keys hold a name, which is redacted only unchanged and as a separate word.
    "adminID, BadHunter2, BadHunter2",
    "accountName, BadHunter2, BadHunter2",
    // The argument of a short option, such as -p, counts as a separate word.
    "admin, -phunter2, -p***",
    // The key "user" holds a name, so only a separate word is redacted. The "-s" in "head-s" is
    // within a word, and so is no option.
    "user, -phunter2, -p***",
    "user, login -phunter2 as head-shunter2, login -p*** as head-shunter2"
  })
  void aPasswordUnderTheNameOfItsUserIsRemoved(String key, String text, String redacted) {
    assertThat(RedactedText.withoutValues(Map.of(key, "hunter2")).apply(text)).isEqualTo(redacted);
  }
}
