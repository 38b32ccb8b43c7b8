package io.github.csihealth.testkit.internal.apiserver.http;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.CpuTime;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import io.github.csihealth.testkit.internal.apiserver.store.ResourceTypes;
import io.github.csihealth.testkit.internal.apiserver.store.Writes;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Lists of pods with a field selector for their node. They are served on the test's thread. */
class PodsByNodeTest {
  private static final String POD =
      """
      {"kind": "Pod", "metadata": {"namespace": "%s", "name": "%s"},
       "spec": {"nodeName": "%s", "containers": [{"name": "main", "image": "app"}]}}
      """;
  private static final String ALL_PODS = "/api/v1/pods";
  private static final String SHOP_PODS = "/api/v1/namespaces/shop/pods";

  private final ObjectStore store = new ObjectStore();
  private final ResourceTypes types = new ResourceTypes(store);
  private final Writes writes = new Writes(store, types, InstantSource.system(), V1_37);
  private final RequestRouter router =
      new RequestRouter(store, types, writes, System.getLogger("test"));

  @BeforeEach
  void createPods() {
    create("shop", "a", "node-1");
    create("shop", "b", "node-2");
    create("bank", "c", "node-1");
    create("shop", "d", "");
  }

  @Test
  void selectsByNodeAndByTheRestOfTheRequest() {
    assertThat(list(ALL_PODS, "spec.nodeName%3Dnode-1")).containsExactly("c", "a");
    assertThat(list(SHOP_PODS, "spec.nodeName%3D%3Dnode-1")).containsExactly("a");
    assertThat(list(ALL_PODS, "metadata.name%3Da,spec.nodeName%3Dnode-1")).containsExactly("a");
    assertThat(list(ALL_PODS, "spec.nodeName!%3Dnode-1")).containsExactly("b", "d");
    assertThat(list(ALL_PODS, "spec.nodeName%3Dnode-3")).isEmpty();
  }

  @Test
  void followsSchedulingAndDeletion() {
    writes.createAsGiven(Json.parse("{\"kind\": \"ConfigMap\", \"metadata\": {\"name\": \"e\"}}"));
    assertThat(list(ALL_PODS, "spec.nodeName%3D")).containsExactly("d");
    send("PATCH", SHOP_PODS + "/d", "", "{\"spec\": {\"nodeName\": \"node-2\"}}");
    send("DELETE", SHOP_PODS + "/b", "", "");
    assertThat(list(ALL_PODS, "spec.nodeName%3D")).isEmpty();
    assertThat(list(ALL_PODS, "spec.nodeName%3Dnode-2")).containsExactly("d");
  }

  @Test
  void thePodsOfOtherNodesCostNothing() {
    Duration control = CpuTime.of(1000, i -> list(ALL_PODS, "spec.nodeName%3Dnode-1"));
    for (int i = 0; i < 5000; i++) {
      create("shop", "web-" + i, "node-2");
    }
    CpuTime.assertSimilar(control, CpuTime.of(1000, i -> list(ALL_PODS, "spec.nodeName%3Dnode-1")));
  }

  private void create(String namespace, String name, String node) {
    writes.createAsGiven(Json.parse(POD.formatted(namespace, name, node)));
  }

  private List<String> list(String path, String fieldSelector) {
    String list = send("GET", path, "fieldSelector=" + fieldSelector, "");
    return Json.elements(Json.parse(list).path("items"))
        .map(pod -> Json.metadata(pod, "name"))
        .toList();
  }

  private String send(String method, String path, String query, String mergePatch) {
    var request = Request.parse(method, path, query, "application/merge-patch+json", mergePatch);
    var answer = (Reply.Answer) router.replyDirectly(request);
    assertThat(answer.code()).as(answer.text()).isEqualTo(200);
    return answer.text();
  }
}
