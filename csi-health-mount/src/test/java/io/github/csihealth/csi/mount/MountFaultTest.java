package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.ReportTexts.reasons;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class MountFaultTest {

  @Test
  void theManualListsEveryReasonWithItsStatus() throws IOException {
    String manual = Files.readString(Path.of("../docs/mount-checks.md"));
    for (MountFault fault : MountFault.values()) {
      VolumeHealthReport report = fault.report("");
      String status = report.worst().map(VolumeHealthCondition::statusText).orElse("Unknown");
      assertThat(manual).contains("| `%s` | %s |".formatted(reasons(report), status));
    }
  }
}
