package io.github.csihealth.testkit.contract;

import java.util.Set;
import org.junit.jupiter.api.Tag;

/** A correct controller passes without the SDK's engine or any of its choices. */
@Tag("slow")
class PlainControllerTest extends ControllerContract {
  @Override
  protected ControllerUnderTest start(ContractEnvironment env) {
    return PlainController.stepped(env, Set.of(), false);
  }

  @Override
  protected void configure(ContractOptions options) {
    options.histories(Integer.getInteger("csihealth.histories", 100) / 20);
  }
}
