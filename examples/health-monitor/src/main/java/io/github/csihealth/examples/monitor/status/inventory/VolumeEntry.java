package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.PersistentVolume;
import java.util.Optional;

/**
 * The part of a PersistentVolume that {@code status} keeps.
 *
 * @param isMigrated whether it is an in-tree PV that its CSI driver serves, which no sidecar polls
 * @param kept present if the PV was replaced after a failure
 */
public record VolumeEntry(PersistentVolume volume, boolean isMigrated, Optional<Kept> kept) {

  /**
   * A PV that was retained when its PVC got a new volume in its place.
   *
   * @param namespace the namespace of the PVC that it belonged to
   * @param since when the replacement began; may be empty
   */
  public record Kept(
      String volume, String capacity, String phase, String namespace, String pvc, String since) {}

  static VolumeEntry of(JsonNode json) {
    Optional<PersistentVolume> migrated = PersistentVolume.fromMigratedTree(json);
    PersistentVolume volume = migrated.orElseGet(() -> PersistentVolume.fromTree(json));
    JsonNode metadata = json.path("metadata");
    if (!metadata.path("labels").path("csihealth.github.io/replaced").asText().equals("true")) {
      return new VolumeEntry(volume, migrated.isPresent(), Optional.empty());
    }
    var kept =
        new Kept(
            volume.name(),
            json.at("/spec/capacity/storage").asText(),
            json.at("/status/phase").asText(),
            json.at("/spec/claimRef/namespace").asText(),
            json.at("/spec/claimRef/name").asText(),
            metadata.path("annotations").path("csihealth.github.io/replaced-since").asText());
    return new VolumeEntry(volume, migrated.isPresent(), Optional.of(kept));
  }
}
