package io.github.csihealth.testkit.apiserver.real;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import java.io.IOException;

/** A real API server and the fake of its version, which both have the namespace "shop". */
final class DifferentialFixture implements AutoCloseable {
  private final KubeApiServer kube;
  private final InMemoryApiServer inMemory = InMemoryApiServer.start(KubeApiServer.version());
  private final Rest fake = new Rest(inMemory);

  /** Null until the real server is first started. */
  private Rest real;

  DifferentialFixture() throws Exception {
    kube = new KubeApiServer();
  }

  KubernetesVersion version() {
    return inMemory.version();
  }

  Rest fake() {
    return fake;
  }

  Rest real() {
    return real;
  }

  /** Starts the oldest real server, which has no volume health, and disables that in the fake. */
  void startOldest() throws Exception {
    real = kube.startOldest();
    inMemory.setVolumeHealthEnabled(false);
    createNamespace();
  }

  /** Sets the feature gate of both servers. This starts or restarts the real one if necessary. */
  void runWithVolumeHealth(boolean isEnabled) throws Exception {
    if (real == null) {
      real = kube.start(isEnabled);
      createNamespace();
    } else if (isEnabled != inMemory.isVolumeHealthEnabled()) {
      kube.kill();
      real = kube.start(isEnabled);
    }
    inMemory.setVolumeHealthEnabled(isEnabled);
  }

  private void createNamespace() {
    real.post("/api/v1/namespaces", "{\"metadata\": {\"name\": \"shop\"}}");
  }

  /**
   * Sends a request to both servers, and asserts that the responses have the same status code and
   * blame the same fields. A PATCH is a merge patch.
   *
   * @return the status code
   */
  int assertSameResponse(String method, String path, String body) {
    String contentType = method.equals("PATCH") ? Rest.MERGE : "application/json";
    Rest.Answer actual = fake.send(method, path, contentType, body);
    Rest.Answer expected = real.send(method, path, contentType, body);
    assertThat(actual)
        .as("%s %s %s", method, path, body)
        .returns(expected.code(), Rest.Answer::code)
        .returns(expected.distinctCauses(), Rest.Answer::distinctCauses);
    return actual.code();
  }

  @Override
  public void close() throws IOException {
    inMemory.close();
    kube.close();
  }
}
