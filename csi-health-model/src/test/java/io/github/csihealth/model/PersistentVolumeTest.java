package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.tree;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PersistentVolumeTest {

  private static final String VOLUME =
      """
      {"metadata": {"name": "pv-1"},
       "spec": {"csi": {"driver": "disk.example.com", "volumeHandle": "vol-1"},
                "claimRef": {"uid": "%s"}, "accessModes": ["ReadWriteOnce"]},
       "status": {"phase": "%s"}}
      """;

  @Test
  void aPersistentVolumeIsRead() {
    PersistentVolume volume = volume("u1", "Bound");
    assertThat(volume)
        .isEqualTo(
            new PersistentVolume(
                "pv-1",
                "disk.example.com",
                "vol-1",
                "u1",
                /* isBound= */ true,
                Set.of(AccessMode.READ_WRITE_ONCE),
                VolumeMode.FILESYSTEM));
    assertThat(PersistentVolume.parse("{\"spec\": {\"volumeMode\": \"Block\"}}").volumeMode())
        .isEqualTo(VolumeMode.BLOCK);
  }

  @Test
  void volumeAndClaimMustBothNameEachOther() {
    Claim claim = claim("u1", "pv-1", "Bound");
    PersistentVolume volume = volume("u1", "Bound");
    assertThat(volume.isBoundTo(claim)).isTrue();
    assertThat(volume.isBoundTo(claim("u2", "pv-1", "Bound"))).isFalse();
    assertThat(volume.isBoundTo(claim("u1", "pv-2", "Bound"))).isFalse();
    assertThat(volume.isBoundTo(claim("u1", "pv-1", "Lost"))).isFalse();
    assertThat(volume("u1", "Released").isBoundTo(claim)).isFalse();
    assertThat(volume("", "Bound").isBoundTo(claim("", "pv-1", "Bound"))).isFalse();
  }

  @Test
  void aTerminatingVolumeIsStillBound() {
    JsonNode volume = tree(VOLUME.formatted("u1", "Bound"));
    volume.withObjectProperty("metadata").put("deletionTimestamp", "2026-01-01T00:00:00Z");
    assertThat(PersistentVolume.fromTree(volume).isBoundTo(claim("u1", "pv-1", "Bound"))).isTrue();
  }

  private static Claim claim(String uid, String volume, String phase) {
    boolean isBound = phase.equals("Bound");
    return new Claim(
        "shop", "data", uid, "7", volume, isBound, VolumeHealthStatus.ABSENT, List.of());
  }

  private static PersistentVolume volume(String claimUid, String phase) {
    return PersistentVolume.parse(VOLUME.formatted(claimUid, phase));
  }
}
