package io.github.csihealth.examples.monitor.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class VersionsTest {

  private final List<String> seen = new ArrayList<>();
  private final Versions<PersistentVolumeClaim> versions =
      new Versions<>(
          PersistentVolumeClaim::new,
          (claim, exists) ->
              seen.add(claim.getMetadata().getResourceVersion() + (exists ? "" : " gone")));

  private static PersistentVolumeClaim claim(String version) {
    return new PersistentVolumeClaimBuilder()
        .withNewMetadata()
        .withNamespace("shop")
        .withName("data")
        .withResourceVersion(version)
        .addToLabels("app", "shop")
        .endMetadata()
        .build();
  }

  private static String versionOf(PersistentVolumeClaim kept) {
    assertThat(kept.getMetadata().getName()).isEqualTo("data");
    assertThat(kept.getMetadata().getNamespace()).isEqualTo("shop");
    assertThat(kept.getMetadata().getLabels()).isEmpty();
    return kept.getMetadata().getResourceVersion();
  }

  @Test
  void onlyNameAndVersionAreKept() {
    String key = versions.getKey(claim("1"));
    assertThat(versions.put(key, claim("1"))).isNull();
    assertThat(versionOf(versions.put(key, claim("2")))).isEqualTo("1");
    assertThat(versions.values()).map(VersionsTest::versionOf).containsExactly("2");
    assertThat(versions.size()).isEqualTo(1);
    assertThat(versionOf(versions.remove(key))).isEqualTo("2");
    assertThat(versions.get(key)).isNull();
    assertThat(versions.keySet()).isEmpty();
  }

  @Test
  void eachChangeIsPassedOnOnce() {
    for (String version : List.of("1", "1", "2")) {
      versions.put("shop/data", claim(version));
    }
    versions.remove("shop/data");
    versions.remove("shop/data");
    assertThat(seen).containsExactly("1", "2", "2 gone");
  }

  @Test
  void anObjectWithoutNamespaceHasNone() {
    PersistentVolumeClaim claim = claim("1");
    claim.getMetadata().setNamespace(null);
    versions.put(versions.getKey(claim), claim);
    assertThat(versions.values())
        .map(HasMetadata::getMetadata)
        .allSatisfy(
            metadata -> {
              assertThat(metadata.getNamespace()).isNull();
              assertThat(metadata.getName()).isEqualTo("data");
            });
  }
}
