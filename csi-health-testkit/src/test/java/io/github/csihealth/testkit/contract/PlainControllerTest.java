package io.github.csihealth.testkit.contract;

import io.github.csihealth.testkit.support.DynamicTestTimeout;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A correct controller passes without the SDK's engine or any of its choices. */
@Tag("slow")
class PlainControllerTest extends ControllerContract {
  private static final int HISTORIES = Integer.getInteger("csihealth.histories", 100) / 20;

  /** One test plays all histories, which are thousands in the nightly build. */
  @RegisterExtension
  static final DynamicTestTimeout TIMEOUT =
      DynamicTestTimeout.extendedBy(Duration.ofSeconds(3).multipliedBy(HISTORIES));

  @Override
  protected ControllerUnderTest start(ContractEnvironment env) {
    return PlainController.stepped(env, Set.of(), false);
  }

  @Override
  protected void configure(ContractOptions options) {
    options.histories(HISTORIES);
  }
}
