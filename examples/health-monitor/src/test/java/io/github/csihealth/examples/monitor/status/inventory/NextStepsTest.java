package io.github.csihealth.examples.monitor.status.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class NextStepsTest {
  @Test
  void eachReasonOfTheMountChecksHasAdvice() {
    assertThat(MountFault.values())
        .allSatisfy(fault -> assertThat(NextSteps.of(fault.reason())).isNotEmpty());
  }

  @Test
  void adviceToRemovePodsSaysWhatThatDestroys() {
    var reasons =
        Stream.concat(
            Stream.of(MountFault.values()).map(MountFault::reason),
            Stream.of(AgentReason.values()).map(AgentReason::reason));
    assertThat(reasons.map(NextSteps::of))
        .filteredOn(advice -> advice.matches("(?i).*(recreate|delete|stop) (the|all) pod.*"))
        .isNotEmpty()
        .allSatisfy(advice -> assertThat(advice).contains("destroys its emptyDir"));
  }
}
