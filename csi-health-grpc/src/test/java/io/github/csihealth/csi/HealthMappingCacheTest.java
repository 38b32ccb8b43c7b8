package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("The cache of reports is static, so other tests could evict a report.")
class HealthMappingCacheTest {

  @Test
  void equalReportsShareOneObject() {
    assertThat(HealthMapping.toReport(degraded("v1", "A")))
        .isSameAs(HealthMapping.toReport(degraded("v2", "A")));
  }
}
