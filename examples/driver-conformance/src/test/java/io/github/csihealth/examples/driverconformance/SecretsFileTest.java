package io.github.csihealth.examples.driverconformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SecretsFileTest {

  private static final Map<String, String> CEPH = Map.of("userID", "health", "userKey", "AQBx==");

  private static final String BYTE_ORDER_MARK = "\uFEFF";

  @TempDir private Path temp;

  private Map<String, String> read(String text) throws IOException {
    return read(text, UTF_8);
  }

  private Map<String, String> read(String text, Charset charset) throws IOException {
    return SecretsFile.read(Files.write(temp.resolve("secrets"), text.getBytes(charset)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "userID: health\nuserKey: AQBx==\n",
        "{\"userID\": \"health\", \"userKey\": \"AQBx==\"}",
        // As kubectl prints it.
        """
        apiVersion: v1
        data:
          userID: aGVhbHRo
          userKey: QVFCeD09
        kind: Secret
        metadata:
          name: csi-rbd-secret
          namespace: ceph
        type: Opaque
        """,
        // As it is written by hand.
        """
        ---
        apiVersion: v1
        kind: Secret
        metadata:
          name: csi-rbd-secret
        stringData:
          # The user of the cluster.
          userID: health
          userKey: AQBx==
        """,
        // For csi-sanity.
        """
        CreateVolumeSecret:
          userID: health
          userKey: AQBx==
        DeleteVolumeSecret:
          userID: health
          userKey: AQBx==
        """
      })
  void ordinaryFilesAreRead(String text) throws IOException {
    assertThat(read(text)).isEqualTo(CEPH);
    assertThat(read(text.replace("\n", "\r\n"))).isEqualTo(CEPH);
    assertThat(read(BYTE_ORDER_MARK + text)).isEqualTo(CEPH);
    // PowerShell writes this when the output of kubectl goes to a file.
    assertThat(read(BYTE_ORDER_MARK + text, UTF_16LE)).isEqualTo(CEPH);
  }

  @Test
  void valuesAreTakenAsTheyAreWritten() throws IOException {
    assertThat(read("pin: 0123\nanswer: yes\nlarge: 1e3\nnone:\nquoted: 'a: \"b\" #c'\n"))
        .isEqualTo(
            Map.ofEntries(
                Map.entry("pin", "0123"),
                Map.entry("answer", "yes"),
                Map.entry("large", "1e3"),
                Map.entry("none", ""),
                Map.entry("quoted", "a: \"b\" #c")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // content of the file | problem in the message
        "'' | it has no secrets",
        "hunter2 | line 1 needs keys and values",
        "userKey=hunter2 | line 1 needs keys and values",
        "'a: 1\nkey: \"hunter2' | line 2 cannot be read as YAML",
        "'a: 1\n\tkey: hunter2' | line 2 cannot be read as YAML",
        "'a: 1\nhunter2: [hunter2]' | line 2 needs a text",
        "'One:\n  key: hunter2\nTwo:\n  key: hunter3' | line 4 has another value",
        "'kind: Secret\ndata:\n  key: hunter2!' | line 3 is no text in Base64",
        "'kind: Secret\ndata:\n  key: /////w==' | line 3 is no text in Base64",
        "'kind: Secret\ndata:\n  key: =' | line 3 is no text in Base64",
        "'apiVersion: v1\nkind: List\nitems: []' | line 2 needs the kind Secret",
      })
  void whatIsWrongIsSaidWithoutQuotingTheFile(String text, String problem) {
    assertThatThrownBy(() -> read(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasNoCause()
        .hasMessageContaining(
            "cannot read secrets from " + temp.resolve("secrets") + ": " + problem)
        .hasMessageNotContaining("hunter");
  }

  @Test
  void aFileThatIsNotThereOrNoTextIsNamed() {
    assertThatThrownBy(() -> SecretsFile.read(temp.resolve("none")))
        .hasMessageContaining("none: there is no such file");
    assertThatThrownBy(() -> SecretsFile.read(temp))
        .hasMessageContaining("cannot read secrets from " + temp + ": it cannot be opened");
    assertThatThrownBy(() -> read("userKey: pässword", ISO_8859_1))
        .hasMessageContaining("save it as UTF-8")
        .hasNoCause();
  }

  @Test
  void emptyDocumentsAreSkipped() throws IOException {
    assertThat(read("---\n# None\n---\nuserID: health\nuserKey: AQBx==\n---\n")).isEqualTo(CEPH);
    // The same file, read as for --volume-parameters.
    assertThat(YamlFile.readMap("parameters", temp.resolve("secrets"))).isEqualTo(CEPH);
  }

  @Test
  void deepNestingGetsAMessage() {
    assertThatThrownBy(() -> read("- ".repeat(100_000) + "x"))
        .hasMessageContaining("nested too deeply");
  }
}
