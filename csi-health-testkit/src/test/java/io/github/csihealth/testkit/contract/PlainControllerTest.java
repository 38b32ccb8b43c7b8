package io.github.csihealth.testkit.contract;

/** A correct controller passes without the SDK's engine or any of its choices. */
class PlainControllerTest extends ControllerContract {
  @Override
  protected ControllerUnderTest start(ContractEnvironment env) {
    return PlainController.stepped(env, null, false);
  }

  @Override
  protected void configure(ContractOptions options) {
    options.histories(Integer.getInteger("csihealth.histories", 100) / 20);
  }
}
