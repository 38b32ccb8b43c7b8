package io.github.csihealth.examples.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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

  @Test
  void onlyALookupThatSaysSoProvesADeletion() throws IOException {
    try (var vendor = new FakeVendorServer()) {
      vendor.states.putAll(Map.of("a/b&c", "not-found", "new", "online"));

      var reports = vendor.api().health(List.of("listed", "failing", "a/b&c", "new"));

      assertThat(vendor.lookups).containsExactly("failing", "a/b&c", "new");
      assertThat(reports).containsOnlyKeys("listed", "a/b&c", "new");
      assertThat(reports.get("a/b&c").faults()).hasToString("[Inaccessible/VolumeNotFound]");
      assertThat(reports.get("new")).isEqualTo(VolumeHealthReport.HEALTHY);
    }
  }

  @Test
  void aLookupThatDoesNotMentionTheVolumeProvesNothing() throws IOException {
    VendorApi vendor = FakeVendor.withOfflineVolume(folder).api();
    assertThat(vendor.health(List.of("vol-1", "vol-2"))).containsOnlyKeys("vol-1");
  }

  @Test
  void anEmptyInventoryIsAnOutage() throws IOException {
    try (var vendor = new FakeVendorServer()) {
      vendor.inventory = "[]";
      vendor.states.put("vol-1", "not-found");
      assertThat(vendor.api().health(List.of("vol-1"))).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"10, 10", "11, 0"})
  void anInventoryThatOmitsMoreThanTenVolumesIsAnOutage(int omitted, int lookups)
      throws IOException {
    try (var vendor = new FakeVendorServer()) {
      List<String> handles = IntStream.range(0, omitted).mapToObj(i -> "vol-" + i).toList();
      assertThat(vendor.api().health(handles)).containsOnlyKeys("listed");
      assertThat(vendor.lookups).hasSize(lookups);
    }
  }

  private Map<String, VolumeHealthReport> health(String response) throws IOException {
    Path file = Files.writeString(folder.resolve("volumes"), response.replace('\'', '"'));
    return new VendorApi(file.toUri().toURL()).inventory();
  }
}
