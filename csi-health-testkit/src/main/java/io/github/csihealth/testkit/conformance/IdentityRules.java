package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;

import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.grpc.Status;
import java.util.List;

/** What a driver says about itself. */
final class IdentityRules {

  private static final int MAX_NAME_LENGTH = 63;

  static final List<Rule> RULES =
      List.of(
          Rule.required(
              "GetPluginInfo answers with a domain name",
              "GetPluginInfoResponse.name",
              IdentityRules::hasADomainName),
          Rule.required(
              HealthCall.LIST,
              "is offered only together with ControllerGetVolumeHealth",
              "ControllerListVolumeHealth",
              IdentityRules::offersGetToo),
          Rule.required(
              "Health calls are implemented if and only if they are offered",
              "ControllerGetCapabilities, NodeGetCapabilities",
              IdentityRules::offersWhatItImplements));

  private IdentityRules() {}

  private static void hasADomainName(Trial trial) throws RuleEndedException {
    String name =
        trial
            .ask(CsiMethods.GET_PLUGIN_INFO, GetPluginInfoRequest.getDefaultInstance())
            .orInconclusive()
            .getName();
    if (name.length() > MAX_NAME_LENGTH
        || !name.matches("[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?")) {
      throw failed(
          "the name "
              + Report.quote(name)
              + " is not a domain name of at most 63 characters, such as disk.example.com");
    }
  }

  private static void offersGetToo(Trial trial) throws RuleEndedException {
    if (!trial.offers(HealthCall.GET)) {
      throw failed("it offers LIST_VOLUME_HEALTH, which also requires GET_VOLUME_HEALTH");
    }
  }

  private static void offersWhatItImplements(Trial trial) throws RuleEndedException {
    for (HealthCall call : HealthCall.values()) {
      Answer<?> answer = trial.ask(call, Trial.UNKNOWN_VOLUME);
      boolean isOffered =
          trial.offers(call) || (call == HealthCall.GET && trial.offers(HealthCall.LIST));
      if (isOffered == (answer.code() == Status.Code.UNIMPLEMENTED)) {
        throw failed(answer + ", but is " + (isOffered ? "" : "not ") + "offered");
      }
    }
  }
}
