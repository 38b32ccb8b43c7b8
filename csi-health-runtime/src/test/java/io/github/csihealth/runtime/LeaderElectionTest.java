package io.github.csihealth.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LeaderElectionTest {

  @Test
  void noTwoDriversShareALease() {
    List<String> names =
        List.of("disk.csi.x.io", "disk-csi.x.io", "disk.csi-x.io", "Disk.csi.x.io", "DISK.csi.x.io")
            .stream()
            .map(LeaderElection::defaultLeaseName)
            .toList();
    assertThat(names)
        .doesNotHaveDuplicates()
        .allMatch(name -> name.matches("[a-z0-9]([-a-z0-9]*[a-z0-9])?"));
  }
}
