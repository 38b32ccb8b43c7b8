package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.CauseLoops.loop;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ticker;
import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An exception whose causes form a loop is handled like any other. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LoopOfCausesTest {

  private static final Duration NEVER = Duration.ofDays(1);

  private static final HealthSource<Optional<VolumeHealthReport>> THROWING =
      request -> {
        throw loop();
      };

  @Test
  void theDriversCheckDoesNotHideAFaultOfTheMount() throws Exception {
    VolumeHealthReport lost = MountFault.MISSING.report("");
    var source = new CombinedSource(THROWING, request -> lost, NEVER);
    VolumeHealthReport report = source.get(new HealthRequest("v1", "/v", "", Map.of())).get();
    assertThat(report.faults()).isEqualTo(lost.faults());
    assertThat(report.isUnknown()).isTrue();
  }

  @Test
  void aMountCheckIsUnknown(@TempDir Path folder) throws IOException {
    MountTable table = MountTable.read(Files.createFile(folder.resolve("mountinfo")));
    var step = new Watchdog.Step(Watchdog.Kind.READ, "scope", "subject", /* path= */ null);
    var finding =
        new Watchdog(NEVER, Ticker.systemTicker())
            .run(
                step,
                table,
                () -> {
                  throw loop();
                });
    assertThat(finding.join().report())
        .isEqualTo(MountFault.CHECK_FAILED.report("java.io.IOException: inner"));
  }
}
