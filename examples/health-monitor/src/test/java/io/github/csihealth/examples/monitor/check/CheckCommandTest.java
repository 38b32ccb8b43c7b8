package io.github.csihealth.examples.monitor.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.mount.MountInspection;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Without root: /proc is a healthy mount, and a plain folder is a lost one. */
@EnabledOnOs(OS.LINUX)
class CheckCommandTest {

  private static final String LONG_TIMEOUT = "--mount-timeout=1m";

  @TempDir private Path folder;

  @Test
  void healthyMountsExitWith0() {
    Program program = Program.run("check", LONG_TIMEOUT, "/proc");
    assertThat(program.code()).isZero();
    assertThat(program.table().lines())
        .containsExactly("PATH STATUS REASON MESSAGE", "/proc Healthy <none> <none>");
  }

  @Test
  void aPathThatCannotBeCheckedExitsWith14() {
    Program program = Program.run("check", LONG_TIMEOUT, "/proc", folder + "/absent");
    assertThat(program.code()).isEqualTo(14);
    assertThat(program.out()).containsPattern("absent +Unknown +PathNotFound");
  }

  @Test
  void anUnhealthyMountExitsWith13AndJsonListsEachPath() throws IOException {
    Program program =
        Program.run(
            "check", LONG_TIMEOUT, "-o", "json", "/proc", folder + "/absent", folder.toString());
    assertThat(program.code()).isEqualTo(13);
    var json = new JsonMapper();
    assertThat(json.readTree(program.out()))
        .isEqualTo(
            json.readTree(
                """
                {"items": [
                  {"path": "/proc", "health": "Healthy", "conditions": []},
                  {"path": "%1$s/absent", "health": "Unknown", "conditions": [
                    {"status": "Unknown", "reason": "PathNotFound", "message": "the path does not exist"}]},
                  {"path": "%1$s", "health": "Unhealthy", "conditions": [
                    {"status": "Inaccessible", "reason": "MountMissing",
                     "message": "nothing is mounted on the directory"}]}]}
                """
                    .formatted(folder)));
  }

  @Test
  void anEmptyPathIsRejected() {
    Program.run("check", "").assertFailed(Code.USAGE, "PATH is empty");
  }

  @Test
  void aCheckThatCouldNotRunDoesNotHideAFault() {
    var fault = new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "ReadOnly", "");
    var report =
        VolumeHealthReport.combine(
            List.of(VolumeHealthReport.UNKNOWN, VolumeHealthReport.of(fault)));

    var item =
        CheckCommand.Item.of(folder, new MountInspection(report, List.of(), /* isStuck= */ false));

    assertThat(item.health()).isEqualTo("Unhealthy");
    assertThat(item.conditions())
        .map(VolumeHealthCondition::reason)
        .containsExactly("ReadOnly", "HealthUnknown");
  }
}
