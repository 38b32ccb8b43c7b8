package example;

import io.github.csihealth.operator.ReplacementPolicy;
import io.github.csihealth.operator.VolumeReplacer;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.config.BaseConfigurationService;
import io.quarkus.runtime.QuarkusApplication;
import io.quarkus.runtime.annotations.QuarkusMain;
import jakarta.inject.Inject;

@QuarkusMain
public class Main implements QuarkusApplication {
  @Inject Operator operator;
  @Inject VolumeReplacer replacer;
  @Inject ReplacementPolicy policy;

  @Override
  public int run(String... args) throws Exception {
    var reconciler = new SettingsReconciler();
    operator.register(reconciler, new BaseConfigurationService().getConfigurationFor(reconciler));
    operator.start();
    // These two waits are only for the test. In your application, call Quarkus.waitForExit()
    // instead, or Quarkus.asyncExit cannot end it.
    SettingsReconciler.DONE.await();
    Storage.awaitFailure(replacer, policy);
    return 0;
  }
}
