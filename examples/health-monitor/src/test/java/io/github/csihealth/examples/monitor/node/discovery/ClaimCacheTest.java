package io.github.csihealth.examples.monitor.node.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.FakeTicker;
import io.github.csihealth.examples.monitor.Gateway;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.model.Pod;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** How the agent reads and caches the PVCs of its pods, and their PVs. */
class ClaimCacheTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  @AutoClose
  private final ApiConnection connection =
      ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()));

  private final Gateway gateway = new Gateway(connection.api());
  private final FakeTicker ticker = new FakeTicker();
  private final ClaimCache claims = new ClaimCache(gateway, ticker);
  private final String volume = server.boundClaim("shop", "data", "plain", "vol").volumeName();
  private final Pod pod = server.runPod("shop", "web", "node", "data");

  @ParameterizedTest
  @MethodSource(Gateway.RESPONSES)
  void aGatewaysResponseForAPvIsNotRemembered(ApiAnswer response) throws Exception {
    gateway.intercept(request -> request.contains("/persistentvolumes/"), response);
    assertThat(driverInNextRound()).isEmpty();
    gateway.recover();
    assertThat(driverInNextRound()).isEqualTo("plain");
  }

  @ParameterizedTest
  @MethodSource(Gateway.RESPONSES)
  void aGatewaysResponseForAPvcIsAFailedRead(ApiAnswer response) throws Exception {
    gateway.intercept(request -> true, response);
    assertThatIOException()
        .isThrownBy(this::driverInNextRound)
        .withMessageContaining(
            response.status() == 200 ? "something other than the API server" : "returned 404");
    gateway.recover();
    assertThat(driverInNextRound()).isEqualTo("plain");
  }

  @Test
  void aDeletedPvIsReadOnlyOnce() throws Exception {
    server.patch("persistentvolumes", "", volume, "{\"metadata\": {\"finalizers\": null}}");
    server.delete("persistentvolumes", "", volume);
    assertThat(driverInNextRound()).isEmpty();
    assertThat(driverInNextRound()).isEmpty();
    assertThat(server.requestCount("get", "persistentvolumes", "")).isEqualTo(1);
  }

  @Test
  void aNewLabelOnAPvcTakesEffectAfterFiveMinutes() throws Exception {
    assertThat(labelsInNextRound()).isEmpty();
    server.patch(
        "persistentvolumeclaims", "shop", "data", "{\"metadata\": {\"labels\": {\"a\": \"b\"}}}");
    ticker.advanceSeconds(299);
    assertThat(labelsInNextRound()).isEmpty();
    ticker.advanceSeconds(2);
    assertThat(labelsInNextRound()).isEqualTo(Map.of("a", "b"));
  }

  @Test
  void aForbiddenPvIsAFailedRead() throws Exception {
    server.failNext(
        1, ApiRequest.matching("get", "persistentvolumes", ""), Fault.status(403, "Forbidden"));
    assertThatIOException()
        .isThrownBy(this::driverInNextRound)
        .withMessage("get on the PV returned 403");
    assertThat(driverInNextRound()).isEqualTo("plain");
  }

  @Test
  void aPvcWithALongKeyAndDeepNestingIsRead() throws Exception {
    String fields = "{\"f:a\": ".repeat(2000) + "{}" + "}".repeat(2000);
    String claim =
        """
        {"metadata": {"name": "data", "managedFields": [{"fieldsV1": %s}]}, "%s": 1,
         "spec": {"volumeName": "%s"}}
        """
            .formatted(fields, "k".repeat(100_000), volume);
    gateway.intercept(
        request -> request.contains("/persistentvolumeclaims/"),
        new ApiAnswer(200, Map.of(), claim));

    assertThat(driverInNextRound()).isEqualTo("plain");
  }

  @ParameterizedTest
  @CsvSource({
    // access mode, readOnly of the PV, mount option,      access
    "ReadWriteOnce, false,              errors=remount-ro, READ_WRITE",
    "ReadOnlyMany,  false,              rw,                READ_ONLY",
    "ReadWriteOnce, true,               rw,                READ_ONLY",
    "ReadWriteOnce, false,              'noatime,ro',      READ_ONLY",
    "ReadWriteOnce, false,              read-only,         READ_ONLY"
  })
  void thePvcAndThePvDecideTheAccess(
      String mode, boolean isReadOnly, String option, VolumeAccess expected) throws Exception {
    assertAccessIsReadOnce(runPodWithVolume(mode, isReadOnly, option), expected);
  }

  @Test
  void whileAPvCannotBeReadTheAccessIsThatOfTheMount() throws Exception {
    server.failNext(
        1, ApiRequest.matching("get", "persistentvolumes", ""), Fault.status(500, "InternalError"));
    claims.startRound(List.of(pod));
    ClaimCache.Entry claim = claims.getOrRead(pod, "data", /* labelsMatter= */ entry -> false);
    assertThat(claims.getOrReadAccess(claim)).isEqualTo(VolumeAccess.AS_MOUNTED);
  }

  @Test
  void anInTreeSourceCanBeReadOnly() throws IOException {
    var pv = new JsonMapper().readTree("{\"spec\": {\"gcePersistentDisk\": {\"readOnly\": true}}}");
    assertThat(ClaimCache.Volume.of(pv).access()).isEqualTo(VolumeAccess.READ_ONLY);
  }

  private Pod runPodWithVolume(String accessMode, boolean isReadOnly, String mountOption) {
    server.create(
        """
        {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "c"}, "spec": {"volumeName": "pv", "accessModes": ["%s"]}}
        """
            .formatted(accessMode));
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "pv"}, "spec": {"csi": {"readOnly": %s}, "mountOptions": ["%s"]}}
        """
            .formatted(isReadOnly, mountOption));
    return server.runPod("shop", "db", "node", "c");
  }

  private void assertAccessIsReadOnce(Pod user, VolumeAccess expected) throws Exception {
    for (int round = 0; round < 2; round++) {
      claims.startRound(List.of(user));
      assertThat(
              claims.getOrReadAccess(
                  claims.getOrRead(user, "c", /* labelsMatter= */ entry -> false)))
          .isEqualTo(expected);
    }
    assertThat(server.requests()).as("the PVC and the PV").hasSizeLessThanOrEqualTo(2);
  }

  private String driverInNextRound() throws Exception {
    claims.startRound(List.of(pod));
    return claims
        .getOrReadVolume(claims.getOrRead(pod, "data", /* labelsMatter= */ entry -> false))
        .driver();
  }

  private Map<String, String> labelsInNextRound() throws Exception {
    claims.startRound(List.of(pod));
    return claims.getOrRead(pod, "data", /* labelsMatter= */ entry -> true).labels();
  }
}
