import com.google.common.collect.Maps;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.testkit.contract.ContractEnvironment;
import io.github.csihealth.testkit.contract.ControllerContract;
import io.github.csihealth.testkit.contract.ControllerUnderTest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;

/** The contract on a simulated clock, which is quick enough to run with each version of JUnit. */
class SteppedContractTest extends ControllerContract {
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @Override
  protected ControllerUnderTest start(ContractEnvironment env) {
    var controller = ClaimHealthController.forDriver(env.driverName());
    return ControllerUnderTest.stepped(() -> {
      var reports = Maps.transformValues(env.vendorHealth(), VolumeHealthReport::of);
      controller.observeAll(
          Claim.parseList(list(env, "persistentvolumeclaims")),
          PersistentVolume.parseList(list(env, "persistentvolumes")));
      controller.report(Map.copyOf(reports), env.clock().instant());
      controller.sendDue(
          r -> send(env, r.method(), r.path(), r.contentType(), r.body()), env.clock()::instant);
    });
  }

  private static String list(ContractEnvironment env, String resource) throws Exception {
    return send(env, "GET", "/api/v1/" + resource, "application/json", "").body();
  }

  private static ApiAnswer send(
      ContractEnvironment env, String method, String path, String type, String body)
      throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create(env.apiServerUrl() + path))
            .timeout(Duration.ofSeconds(10))
            .header("Content-Type", type)
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    return new ApiAnswer(response.statusCode(), response.headers().map(), response.body());
  }
}
