package io.github.csihealth.testkit.apiserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A {@link FakeCluster} reacts to each write before the next request. */
class FakeClusterReactionTest {
  /** Tests repeat their steps, because the background thread could react in time by chance. */
  private static final int TRIES = 20;

  private static final String PODS = "/api/v1/namespaces/shop/pods";
  private static final String SETS = "/apis/apps/v1/namespaces/shop/statefulsets";
  private static final String CLAIM_SPEC =
      """
      "spec": {"volumeName": "", "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}}}\
      """;

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  private final FakeCluster cluster =
      FakeCluster.on(server).bindNewClaims().readyNewPods().runStatefulSets();

  @AfterEach
  void closeCluster() {
    cluster.close();
  }

  private static String claim(String name) {
    return """
    {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "%s"}, %s}\
    """
        .formatted(name, CLAIM_SPEC);
  }

  /** Creates a PVC, and returns the name of its PV. */
  private String provision(String name) {
    rest.post(Rest.CLAIMS, claim(name));
    assertThat(server.claim("shop", name).isBound()).isTrue();
    return server.claim("shop", name).volumeName();
  }

  private void createStatefulSet(String name, String podSpec) {
    rest.post(
        SETS,
        """
        {"metadata": {"name": "%s"}, "spec": {"template": {"spec": {%s}},
         "volumeClaimTemplates": [{"metadata": {"name": "data"}, %s}]}}\
        """
            .formatted(name, podSpec, CLAIM_SPEC));
  }

  private void retain(String volume) {
    rest.patch(
        "/api/v1/persistentvolumes/" + volume,
        Rest.MERGE,
        "{\"spec\": {\"persistentVolumeReclaimPolicy\": \"Retain\"}}");
  }

  @Test
  void aVolumeThatIsRetainedTooLateIsAlwaysDestroyed() {
    for (int i = 0; i < TRIES; i++) {
      String early = provision("early-" + i);
      retain(early);
      rest.delete(Rest.CLAIMS + "/early-" + i);

      String late = provision("late-" + i);
      rest.delete(Rest.CLAIMS + "/late-" + i);
      retain(late);
    }

    assertThat(cluster.destroyedVolumes()).hasSize(TRIES).allMatch(text -> text.contains("late-"));
  }

  @Test
  void aVolumeIsDestroyedAtOnceEvenIfTheResponseToTheDeletionIsLost() {
    String volume = provision("data");
    server.failNext(1, ApiRequest.matching("delete", "*", ""), Fault.answerLost());

    assertThatIOException().isThrownBy(() -> rest.trySend("DELETE", Rest.CLAIMS + "/data", "", ""));
    retain(volume);

    assertThat(cluster.destroyedVolumes()).hasSize(1);
  }

  @Test
  void aDryRunDestroysNothing() {
    provision("data");

    rest.send("DELETE", Rest.CLAIMS, "application/json", "{\"dryRun\": [\"All\"]}");
    assertThat(cluster.destroyedVolumes()).isEmpty();

    rest.delete(Rest.CLAIMS);
    assertThat(cluster.destroyedVolumes()).hasSize(1);
  }

  @Test
  void scalingDownReleasesATerminatingPvcAtOnce() {
    for (int i = 0; i < TRIES; i++) {
      createStatefulSet("db" + i, /* podSpec= */ "");
      String claim = "data-db" + i + "-0";
      String volume = server.claim("shop", claim).volumeName();
      rest.delete(Rest.CLAIMS + "/" + claim);
      assertThat(cluster.destroyedVolumes()).as("its pod protects it").hasSize(i);

      rest.patch(SETS + "/db" + i + "/scale", Rest.MERGE, "{\"spec\": {\"replicas\": 0}}");
      retain(volume);
    }

    assertThat(cluster.destroyedVolumes()).hasSize(TRIES);
  }

  @Test
  void theControllersTakeAsManyRoundsAsTheyNeed() {
    createStatefulSet("db", /* podSpec= */ "");
    for (int i = 0; i < TRIES; i++) {
      rest.delete(Rest.CLAIMS + "/data-db-0");
      rest.delete(PODS + "/db-0");

      assertThat(server.pod("shop", "db-0").isRunning()).as("on a new PVC").isTrue();
    }
  }

  @Test
  void aRequestSeesTheReactionToWhatTheTestHasSetUp() {
    for (int i = 0; i < TRIES; i++) {
      server.create(claim("data-" + i));

      assertThat(rest.get(Rest.CLAIMS + "/data-" + i).json().at("/status/phase").asText())
          .isEqualTo("Bound");
    }
  }

  @Test
  void aShortLivedVolumeIsNotMissed() {
    for (int i = 0; i < TRIES; i++) {
      String volume = server.boundClaim("shop", "data-" + i, "d", "vol-" + i).volumeName();
      server.delete("persistentvolumes", "", volume);
    }

    assertThat(cluster.destroyedVolumes()).hasSize(TRIES);
  }

  @Test
  void aFinalizerOnThePvDoesNotSaveItsData() {
    String volume = provision("data");
    String finalizers = "{\"metadata\": {\"finalizers\": %s}}";
    server.patch("persistentvolumes", "", volume, finalizers.formatted("[\"example.com/a\"]"));

    rest.delete(Rest.CLAIMS + "/data");
    assertThat(cluster.destroyedVolumes()).hasSize(1);

    server.patch("persistentvolumes", "", volume, finalizers.formatted("null"));
    assertThat(cluster.destroyedVolumes()).hasSize(1);
  }

  @Test
  @Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void controllersThatUndoEachOthersWorkDoNotBlockTheServer() {
    // One controller keeps creating a pod on the removed node, and another keeps deleting it.
    cluster.removeNode("node-a");

    createStatefulSet("db", "\"nodeName\": \"node-a\"");

    assertThat(rest.get(SETS + "/db").code()).isEqualTo(200);
  }
}
