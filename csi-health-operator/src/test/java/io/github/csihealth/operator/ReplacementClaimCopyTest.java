package io.github.csihealth.operator;

import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.ReplacementStep.Kind;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the engine keeps of a PVC's spec when it recreates the PVC. */
class ReplacementClaimCopyTest {

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  /** The shop's volumes look provisioned. This removes those marks, so each test sets its own. */
  @BeforeEach
  void forgetOriginOfVolume() {
    fixture.forgetOriginOfVolume();
  }

  private static String specWithSize(String size) {
    return "{'resources': {'requests': {'storage': '%s'}}}".formatted(size);
  }

  /** Runs the replacement until the copy is created, and returns the message of that step. */
  private String createCopy() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    return fixture.step(DATA, Kind.CREATING_CLAIM).message();
  }

  @ParameterizedTest
  @CsvSource({
    // the label in the selector, isProvisioned
    "velero.io/dynamic-pv-restore, false", // Velero's own label shows a restore.
    "restore, true" // So does any selector on a provisioned volume, as provisioners reject one.
  })
  void theCopyLeavesOutTheSelectorOfARestore(String label, boolean isProvisioned) {
    if (isProvisioned) {
      fixture.markVolumeAsProvisioned();
    }
    shop.set(CLAIMS, DATA, "/spec", "{'selector': {'matchLabels': {'%s': 'a'}}}", label);
    assertThat(createCopy()).contains("selector is left out");
    assertThat(shop.get(CLAIMS, DATA).path("spec").has("selector")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    // kind, name, isKept
    "VolumeSnapshot, golden, true",
    "VolumeSnapshot, expired, false",
    "VolumeSnapshot, expiring, false",
    "PersistentVolumeClaim, data-db-1, true",
    "PersistentVolumeClaim, deleted, false",
    "Populator, unknown, true" // The engine checks only snapshots and PVCs.
  })
  void theCopyKeepsADataSourceUnlessItIsGone(String kind, String name, boolean isKept) {
    api.serve("volumesnapshots/golden", Shop.json("{'metadata': {}}"));
    api.serve("volumesnapshots/expiring", Shop.json("{'metadata': {'deletionTimestamp': 'x'}}"));
    shop.set(
        CLAIMS,
        DATA,
        "/spec",
        "{'dataSource': %1$s, 'dataSourceRef': %1$s}",
        Shop.json("{'kind': '%s', 'name': '%s'}", kind, name));

    assertThat(createCopy()).contains(isKept ? "starts with the data of" : "starts empty", name);
    JsonNode spec = shop.get(CLAIMS, DATA).path("spec");
    assertThat(List.of(spec.has("dataSource"), spec.has("dataSourceRef"))).containsOnly(isKept);
  }

  @Test
  void theCopyLeavesOutTheDataSourceOfAVeleroRestore() {
    shop.set(CLAIMS, DATA, "/metadata/labels", "{'velero.io/restore-name': 'last-year'}");
    shop.set(
        CLAIMS,
        DATA,
        "/spec",
        "{'dataSource': %1$s, 'dataSourceRef': %1$s}",
        "{'kind': 'PersistentVolumeClaim', 'name': 'data-db-1'}");
    assertThat(createCopy()).contains("starts empty");
    assertThat(api.lastCreatedClaim().path("spec").fieldNames())
        .toIterable()
        .doesNotContain("dataSource", "dataSourceRef");
  }

  @Test
  void theCopyKeepsADataSourceInAnotherNamespace() {
    shop.set(
        CLAIMS,
        DATA,
        "/spec",
        "{'dataSourceRef': {'kind': 'VolumeSnapshot', 'namespace': 'bank', 'name': 'golden'}}");
    assertThat(createCopy()).contains("starts with the data of");
    assertThat(api.lastCreatedClaim().at("/spec/dataSourceRef"))
        .isEqualTo(Shop.json("{'kind': 'VolumeSnapshot', 'namespace': 'bank', 'name': 'golden'}"));
  }

  @Test
  void theCopyKeepsADataSourceThatItMayNotRead() {
    api.forbid("volumesnapshots");
    shop.set(CLAIMS, DATA, "/spec", "{'dataSource': {'kind': 'VolumeSnapshot', 'name': 'golden'}}");
    assertThat(createCopy()).contains("starts with the data of", "allow get on volumesnapshots");
    assertThat(api.lastCreatedClaim().at("/spec/dataSource"))
        .isEqualTo(Shop.json("{'kind': 'VolumeSnapshot', 'name': 'golden'}"));
  }

  @Test
  void theCopyIsOfTheVersionThatWasDeleted() {
    fixture.step(Kind.RETAINING_VOLUME);
    shop.set(CLAIMS, DATA, "/spec", specWithSize("500Gi"));
    fixture.step(Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.CREATING_CLAIM);
    assertThat(shop.get(CLAIMS, DATA).toString()).contains("500Gi");
  }
}
