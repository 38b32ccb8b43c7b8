package io.github.csihealth.testkit.apiserver.writes;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A mode of a storage condition may be null, but not empty. */
class StorageModesTest {
  @ParameterizedTest
  @CsvSource({
    // version, field, value, code
    "V1_37, accessMode, '\"\"', 422",
    "V1_37, volumeMode, '\"\"', 422",
    "V1_38, accessMode, '\"\"', 422",
    "V1_38, volumeMode, '\"\"', 422",
    "V1_37, accessMode, null, 200",
    "V1_37, volumeMode, null, 200"
  })
  void anEmptyModeIsRejected(KubernetesVersion version, String field, String value, int code) {
    try (var server = InMemoryApiServer.start(version)) {
      server.setStorageHealth("node-a", "disks");
      String patch =
          """
          {"status": {"storageHealth": [{"name": "disks", "healthConditions": [
            {"status": "StorageDegraded", "reason": "Slow", "%s": %s}]}]}}
          """
              .formatted(field, value);

      Rest.Answer answer =
          new Rest(server)
              .patch("/apis/storage.k8s.io/v1/csinodes/node-a/status", Rest.MERGE, patch);

      assertThat(answer.code()).as(answer.text()).isEqualTo(code);
    }
  }
}
