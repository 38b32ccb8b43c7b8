package io.github.csihealth.testkit.contract;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.testkit.support.DynamicTestTimeout;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The SDK's engine also keeps the optional rules. */
@Tag("slow")
class EngineContractTest extends ControllerContract {
  /** A twentieth of what the system property asks for, or else 5, because each history is slow. */
  private static final int HISTORIES = Integer.getInteger("csihealth.histories", 100) / 20;

  /** One test plays all histories, which are thousands in the nightly build. */
  @RegisterExtension
  static final DynamicTestTimeout TIMEOUT =
      DynamicTestTimeout.extendedBy(Duration.ofSeconds(3).multipliedBy(HISTORIES));

  @Override
  protected ControllerUnderTest start(ContractEnvironment env) {
    var controller = ClaimHealthController.builder(env.driverName()).eventHistory(false).build();
    var poller = HealthPoller.on(env.driverChannel());
    return ControllerUnderTest.stepped(() -> {
      controller.observeAll(
          Claim.parseList(env.server().list("persistentvolumeclaims").toString()),
          PersistentVolume.parseList(env.server().list("persistentvolumes").toString()));
      controller.report(
          poller.poll(controller.volumes(), controller.unhealthyVolumes()), env.clock().instant());
      controller.sendDue(
          request -> {
            var response =
                ApiRequests.send(
                    env, request.method(), request.path(), request.contentType(), request.body());
            return new ApiAnswer(response.statusCode(), /* headers= */ Map.of(), response.body());
          },
          env.clock()::instant);
    });
  }

  @Override
  protected void configure(ContractOptions options) {
    options.enable(ContractRule.values()).histories(HISTORIES);
  }
}
