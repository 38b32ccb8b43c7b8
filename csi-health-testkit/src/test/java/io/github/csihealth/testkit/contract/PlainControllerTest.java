package io.github.csihealth.testkit.contract;

import io.github.csihealth.testkit.support.DynamicTestTimeout;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A correct controller passes without the SDK's engine or any of its choices. */
@Tag("slow")
class PlainControllerTest extends ControllerContract {
  /** A history with a controller is slow, so it plays 5 instead of the default of 100. */
  private static final int HISTORIES = Integer.getInteger("csihealth.histories", 100) / 20;

  /** One test plays all histories, which are thousands in the nightly build. */
  @RegisterExtension
  static final DynamicTestTimeout TIMEOUT =
      DynamicTestTimeout.extendedBy(Duration.ofSeconds(3).multipliedBy(HISTORIES));

  @Override
  protected ControllerUnderTest start(ContractEnvironment env) {
    return PlainController.listing(env).stepped();
  }

  @Override
  protected void configure(ContractOptions options) {
    options.histories(HISTORIES);
  }
}
