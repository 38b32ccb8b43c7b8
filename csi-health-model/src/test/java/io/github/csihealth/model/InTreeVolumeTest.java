package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** PVs that are written by hand, and so have no annotation that names their CSI driver. */
class InTreeVolumeTest {
  @ParameterizedTest
  @CsvSource({
    "awsElasticBlockStore, ebs.csi.aws.com",
    "azureDisk, disk.csi.azure.com",
    "azureFile, file.csi.azure.com",
    "cinder, cinder.csi.openstack.org",
    "gcePersistentDisk, pd.csi.storage.gke.io",
    "portworxVolume, pxd.portworx.com",
    "vsphereVolume, csi.vsphere.vmware.com"
  })
  void theVolumeSourceDecidesTheDriver(String source, String driver) throws IOException {
    JsonNode json = withSpec("{\"" + source + "\": {}}");

    PersistentVolume migrated = PersistentVolume.fromMigratedTree(json).orElseThrow();
    assertThat(migrated.driver()).isEqualTo(driver);
    assertThat(migrated.volumeHandle()).isEmpty();
    assertThat(PersistentVolume.fromTree(json).driver())
        .as("only fromMigratedTree infers it")
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"nfs\": {}}",
        "{\"rbd\": {}}",
        "{\"azureFile\": null, \"local\": {}}",
        "{\"azureFile\": {}, \"csi\": {\"driver\": \"other\"}}"
      })
  void otherSourcesAreNotMigrated(String spec) throws IOException {
    assertThat(PersistentVolume.fromMigratedTree(withSpec(spec))).isEmpty();
  }

  private static JsonNode withSpec(String spec) throws IOException {
    return new JsonMapper().readTree("{\"metadata\": {\"name\": \"pv\"}, \"spec\": " + spec + "}");
  }
}
