package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A controller that cannot start, poll or write fails one test, which shows the cause. */
@Tag("slow")
class UnusableControllersTest {

  /** Each {@link ContractSession} creates a PVC with the name "idle". */
  private static final String STATUS_OF_A_PVC =
      "/api/v1/namespaces/default/persistentvolumeclaims/idle/status";

  private final ContractOptions options = new ContractOptions().seed(1);
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  @Test
  void aControllerThatDoesNothingFailsOnce() throws Exception {
    options.timeout(Duration.ofMillis(1));
    contract.open(env -> ControllerUnderTest.running(() -> {}));
    assertFailsOnce("never polled");
  }

  @Test
  void aControllerWhoseWritesAreRejectedFailsOnceWithTheReason() throws Exception {
    openControllerThatPatchesAs("application/json");
    assertFailsOnce(
        "rejected:", "PATCH " + STATUS_OF_A_PVC + " -> 415", "application/merge-patch+json");
  }

  @Test
  void protobufFailsAtOnceWithItsFix() throws Exception {
    openControllerThatPatchesAs("application/vnd.kubernetes.protobuf");
    assertFailsOnce("writes PVCs as protobuf", "ContentType = \"application/json\"");
  }

  @Test
  void aRunningProcessShowsItsOutputAndGetsAnAddressWithThreeSlashes(@TempDir Path folder)
      throws Exception {
    Path hasPrinted = folder.resolve("has-printed");
    options.timeout(Duration.ofMillis(500));
    contract.open(env -> {
      var shell =
          ControllerUnderTest.process(
              "sh",
              "-c",
              "echo connecting to $0; touch \"$1\"; exec sleep 600",
              "--csi-address=" + env.driverAddress(),
              hasPrinted.toString());
      eventually("the shell prints its line", () -> Files.exists(hasPrinted));
      return shell;
    });
    assertFailsOnce("connecting to --csi-address=unix:///");
  }

  @Test
  void aProcessThatExitsShowsItsOutput() throws Exception {
    contract.open(env -> ControllerUnderTest.process("sh", "-c", "echo unknown flag; exit 2"));
    assertThatThrownBy(contract::checkRandomHistories)
        .hasMessageContainingAll("code 2", "unknown flag");
  }

  private void openControllerThatPatchesAs(String contentType) throws Exception {
    options.timeout(Duration.ofSeconds(1));
    contract.open(env ->
        ControllerUnderTest.stepped(() -> {
          // These two calls make the step count as a poll on the simulated clock.
          var unused = env.clock().instant();
          env.vendorHealth();
          ApiRequests.send(env, "PATCH", STATUS_OF_A_PVC, contentType, "{}");
        }));
  }

  /**
   * Asserts that the first test fails with these texts, and that all tests after it are skipped.
   */
  private void assertFailsOnce(String... parts) {
    assertThatThrownBy(() -> contract.check(REPORTS_ARE_STORED))
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll(parts);
    options.rules.forEach(rule -> contract.assertSkips(rule));
  }
}
