package io.github.csihealth.testkit.internal.apiserver.http;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.apiserver.Rest.CLAIMS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.ResourceTypes;
import io.github.csihealth.testkit.internal.apiserver.store.Writes;
import java.net.http.HttpClient;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class HttpEndpointTest {

  /** Tests wait for what is stored, and count the writes then. */
  @Test
  void requestIsRememberedBeforeItsEffectCanBeSeen() throws Exception {
    var store = new ObjectStore();
    var types = new ResourceTypes(store);
    var writes = new Writes(store, types, InstantSource.system(), V1_37);
    var router =
        new RequestRouter(store, types, writes, System.getLogger(HttpEndpointTest.class.getName()));
    var isHidden = new AtomicBoolean();
    var endpoint =
        new HttpEndpoint(
            store,
            router,
            new FaultPlan(),
            (request, code, rejection) -> isHidden.set(Thread.holdsLock(store)));
    new Rest(HttpClient.newHttpClient(), "http://127.0.0.1:" + endpoint.port(), "").get(CLAIMS);
    endpoint.close();
    assertThat(isHidden).isTrue();
  }
}
