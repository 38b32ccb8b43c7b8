package io.github.csihealth.examples.scaler;

import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.NeedsTools;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** The tests of {@link ScalerTest} on a real kube-apiserver. */
@NeedsTools({"etcd", "kube-apiserver"})
class ScalerRealTest extends ScalerTest {

  private static KubeApiServer server;

  @BeforeAll
  static void startServer() throws Exception {
    server = new KubeApiServer();
    server.start(/* volumeHealth= */ true);
  }

  @AfterAll
  static void stopServer() throws Exception {
    server.close();
  }

  @Override
  TestServer server() {
    return new TestServer(server.kubeconfig(), () -> {}); // The next test uses it, too.
  }
}
