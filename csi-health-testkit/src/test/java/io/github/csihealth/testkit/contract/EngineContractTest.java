package io.github.csihealth.testkit.contract;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** The SDK's engine also keeps the optional rules. */
@Tag("slow")
class EngineContractTest extends ControllerContract {
  @Override
  protected ControllerUnderTest start(ContractEnvironment env) {
    var controller = ClaimHealthController.builder(env.driverName()).eventHistory(false).build();
    var poller = HealthPoller.on(env.driverChannel());
    return ControllerUnderTest.stepped(
        () -> {
          controller.observeAll(
              Claim.parseList(env.server().list("persistentvolumeclaims").toString()),
              PersistentVolume.parseList(env.server().list("persistentvolumes").toString()));
          controller.report(
              poller.poll(controller.volumes(), controller.unhealthyVolumes()),
              env.clock().instant());
          controller.sendDue(
              request -> {
                var response =
                    PlainController.send(
                        env,
                        request.method(),
                        request.path(),
                        request.contentType(),
                        request.body());
                return new ApiAnswer(response.statusCode(), Map.of(), response.body());
              },
              env.clock()::instant);
        });
  }

  @Override
  protected void configure(ContractOptions options) {
    options
        .enable(ContractRule.values())
        .histories(Integer.getInteger("csihealth.histories", 100) / 20);
  }
}
