package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.examples.monitor.Yaml;
import io.github.csihealth.examples.monitor.base.ExitException;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The forms of a kubeconfig that kubectl reads, with the token that kubectl takes from each. */
class KubeconfigTextTest {
  private static final String START =
      """
      current-context: x
      clusters: [{name: c, cluster: {server: "http://127.0.0.1:1"}}]
      contexts: [{name: x, context: {cluster: c, user: u}}]
      users:
      - {name: a, user: &a {token: of-a}}
      - {name: b, user: &b {token: of-b}}
      """;

  @TempDir private Path folder;

  private static String withUser(String user) {
    return START + "- {name: u, user: " + user + "}\n";
  }

  private Path file(String text, Charset charset) throws Exception {
    return Files.writeString(folder.resolve("config"), text, charset);
  }

  /** Returns the token field of the user "u", or an empty string if it has none. */
  private static String tokenIn(Path file) throws Exception {
    ApiConnection.open(file).close(); // This throws if any part of the file is unusable.

    return KubeconfigFiles.findIn(KubeconfigText.read(file).parse(), "user", "u")
        .orElseThrow()
        .path("token")
        .asText();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          user                     | token
          {<<: *a}                 | of-a
          {<<: *a, token: own}     | own
          {token: own, <<: *a}     | of-a
          {<<: [*a, *b]}           | of-a
          {<<: *a, <<: *b}         | of-b
          {<<: {<<: *b}}           | of-b
          {token: old, token: new} | new
          {<<: *a, token: ~}       | ''
          {token: "null"}          | null
          """)
  void mergesAndDuplicateKeysAreResolvedInOrder(String user, String token) throws Exception {
    assertThat(tokenIn(file(withUser(user), UTF_8))).isEqualTo(token);
  }

  /** Terraform's yamlencode quotes every key. */
  @ParameterizedTest
  @ValueSource(strings = {"\"apiVersion\": \"v1\"", "1 : one", "true : value"})
  void yamlMayBeginLikeAJsonValue(String firstLine) throws Exception {
    assertThat(tokenIn(file(firstLine + "\n" + withUser("{token: t}"), UTF_8))).isEqualTo("t");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aByteOrderMarkGivesTheEncoding(Charset charset) throws Exception {
    String yaml = withUser("{token: t}");
    for (String text : new String[] {yaml, Yaml.parse(yaml).toPrettyString().replace("  ", "\t")}) {
      Path file = file("\uFEFF" + text.replace("\n", "\r\n"), charset);

      assertThat(tokenIn(file)).isEqualTo("t");
      assertThat(file).hasBinaryContent(KubeconfigText.read(file).bytes());
    }
  }

  @Test
  void aLargeFileWithManyAliasesAndMoreDocumentsIsRead() throws Exception {
    String large = "- {name: large, user: {client-key-data: " + "A".repeat(4 << 20) + "}}\n";
    String aliases = "- {name: other, user: *a}\n".repeat(1000);

    assertThat(tokenIn(file(withUser("{token: t}") + large + aliases + "---\n", UTF_8)))
        .isEqualTo("t");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {token: *s3cret}             | is not valid YAML at line 7, column 27
          {token: s3cret, <<: s3cret}  | has a << whose value is not a mapping at line 7
          &u {token: s3cret, exec: *u} | once its aliases are expanded
          {token: s3cret\u00e9}        | is not valid UTF-8
          {token: s3cret\u0001x}       | is not YAML text
          """)
  void anErrorHasTheCauseButNoCredentials(String user, String cause) throws Exception {
    Path file = file(withUser(user), ISO_8859_1);

    assertThatThrownBy(() -> tokenIn(file))
        .hasMessageContainingAll(file.toString(), cause)
        .hasMessageNotContaining("s3cret")
        .isInstanceOfSatisfying(
            ExitException.class, e -> assertThat(e.code).isEqualTo(ExitException.Code.USAGE));
  }

  @Test
  void aHugeFileIsRejected() throws Exception {
    Path file = folder.resolve("config");
    try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(1L << 32);
    }
    assertThatThrownBy(() -> tokenIn(file)).hasMessageContaining("is larger than 64 MiB");
  }
}
