package io.github.csihealth.examples.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VendorApiTest {

  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "null",
        "{}",
        "503",
        "{'error': 'log in'}",
        "{'volumes': [{'id': 'vol-1', 'state': 'offline'}]}",
        "['log in']",
        "[{'error': 'log in'}]",
        "[{'id': null, 'state': 'offline'}]",
        "[{'id': 'vol-1', 'state': 'online'}, {'state': 'offline'}]"
      })
  void aResponseThatIsNotAListOfVolumesIsAnError(String response) {
    assertThatIOException().isThrownBy(() -> health(response)).withMessageContaining("vendor's");
  }

  @Test
  void aListMayBeEmpty() throws IOException {
    assertThat(health("[]")).isEmpty();
  }

  @Test
  void anUnknownStateAffectsOnlyItsVolume() throws IOException {
    var reports = health("[{'id': 1, 'state': 'online'}, {'id': 2, 'state': 'moving'}, {'id': 3}]");
    assertThat(reports.get("1")).isEqualTo(VolumeHealthReport.HEALTHY);
    assertThat(reports.get("2").isUnknown()).isTrue();
    assertThat(reports.get("3").isUnknown()).isTrue();
  }

  private Map<String, VolumeHealthReport> health(String response) throws IOException {
    Path file = Files.writeString(folder.resolve("volumes"), response.replace('\'', '"'));
    return new VendorApi(file.toUri().toURL()).health();
  }
}
