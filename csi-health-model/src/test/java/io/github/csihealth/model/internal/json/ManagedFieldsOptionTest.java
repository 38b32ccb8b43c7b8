package io.github.csihealth.model.internal.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.csihealth.model.KubernetesJson;
import org.junit.jupiter.api.Test;

class ManagedFieldsOptionTest {

  @Test
  void onlyTheSkippingReaderLeavesManagedFieldsEmpty() throws Exception {
    ObjectMapper mapper = KubernetesJson.newMapper();
    String json = "{\"managedFields\":[{}],\"finalizers\":[\"a\"]}";

    assertThat(ManagedFieldsOption.skippingReader(mapper).readTree(json))
        .hasToString("{\"managedFields\":[],\"finalizers\":[\"a\"]}");
    assertThat(mapper.readTree(json)).hasToString(json);
  }
}
