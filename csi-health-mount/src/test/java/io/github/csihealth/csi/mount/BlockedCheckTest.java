package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.RecordedNode.createNamedPipe;
import static io.github.csihealth.csi.mount.ReportTexts.reasons;
import static io.github.csihealth.csi.mount.ReportTexts.text;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * A mount check that blocks while it reads the error counter of an ext4, which is a named pipe
 * here.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BlockedCheckTest {
  private final FakeClock clock = new FakeClock();
  private RecordedNode node;
  private Path volume;
  private Path counter;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    node = new RecordedNode(folder, clock);
    volume = node.mount("pod/volume", "253:3 / @ rw - ext4 /dev/dm-3 rw");
    counter = node.addExt4Device();
    Files.delete(counter);
    createNamedPipe(counter);
  }

  /** ext4's error counter is read after the directory was opened, and before statfs. */
  @Test
  void aFailedStatfsOnADiskIsReported() throws Exception {
    var report = CompletableFuture.supplyAsync(() -> node.checks().check(volume));
    // Opening the pipe blocks until the check opens it too. The check then waits for the count.
    try (var toTheCheck = Files.newOutputStream(counter)) {
      Files.delete(volume); // So statfs will fail.
      toTheCheck.write('0');
    }

    assertThat(text(report.get())).contains("MountCheckFailed: statfs failed");
  }

  @Test
  void aHangBecomesInaccessibleAfterAMinute() throws Exception {
    MountHealth impatient = node.checksWithRealTimeout(Duration.ofMillis(1));
    // An earlier step may time out too, so check until one check has opened the pipe.
    var opened = new FutureTask<>(() -> Files.newOutputStream(counter));
    new Thread(opened).start();
    while (!opened.isDone()) {
      assertThat(reasons(impatient.check(volume))).isEqualTo("MountUnresponsive");
    }
    clock.advanceSeconds(59);
    assertThat(reasons(impatient.check(volume))).isEqualTo("MountUnresponsive");
    clock.advanceSeconds(2); // Now more than a minute has passed since the timeout.
    // A check that times out in an earlier step is only unresponsive, so repeat until one gets as
    // far as the hung call.
    while (!MountFault.HUNG.isIn(impatient.check(volume))) {
      Thread.sleep(1);
    }
    assertThat(impatient.checkAll(List.of(volume.resolve("a"), volume.resolve("b/c"))).values())
        .as("other paths into the mount start no call of their own")
        .allMatch(MountFault.HUNG::isIn);
    opened.get().close(); // Ends the hung call.
  }
}
