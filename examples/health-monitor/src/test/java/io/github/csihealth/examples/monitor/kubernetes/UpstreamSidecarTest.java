package io.github.csihealth.examples.monitor.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.LeaderElection;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UpstreamSidecarTest {

  @ParameterizedTest
  @CsvSource({
    "disk.csi.example.com, external-health-monitor-leader-disk-csi-example-com",
    "driver7, external-health-monitor-leader-driver7"
  })
  void anOrdinaryDriverHasTheLeaseOfTheUpstreamSidecar(String driver, String lease) {
    assertThat(LeaderElection.defaultLeaseName(driver)).isEqualTo(lease);
    assertThat(UpstreamSidecar.leaseName(driver)).isEqualTo(lease);
  }

  @ParameterizedTest
  @CsvSource({
    "csi-powerstore.dellemc.com, external-health-monitor-leader-csi-powerstore-dellemc-com",
    "Disk_1.io, external-health-monitor-leader-Disk-1-io",
    "disk., external-health-monitor-leader-disk-X"
  })
  void otherDriversHaveADifferentLeaseUpstream(String driver, String lease) {
    assertThat(UpstreamSidecar.leaseName(driver))
        .isEqualTo(lease)
        .isNotEqualTo(LeaderElection.defaultLeaseName(driver));
  }
}
