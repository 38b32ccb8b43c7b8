package io.github.csihealth.examples.monitor.node;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.base.Stopwatch;
import io.github.csihealth.model.Pod;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The PVCs of the node's pods. They are read one by one, since a watch would send every PVC to
 * every node.
 */
final class ClaimCache {

  /** After this, a round goes on with the PVCs that it has. */
  private static final Duration TIME_PER_ROUND = Duration.ofSeconds(10);

  private static final Duration LABEL_AGE = Duration.ofMinutes(5);
  private static final JsonMapper JSON = new JsonMapper();

  record Entry(String volumeName, Map<String, String> labels, Stopwatch age) {}

  private final KubernetesApi api;

  /** By pod UID and name: a new pod may have a new PVC with the old name. */
  private final Map<String, Map<String, Entry>> entries = new HashMap<>();

  private final Stopwatch round = Stopwatch.createUnstarted();

  ClaimCache(KubernetesApi api) {
    this.api = api;
  }

  void startRound(List<Pod> pods) {
    entries.keySet().retainAll(pods.stream().map(Pod::uid).collect(Collectors.toSet()));
    round.reset().start();
  }

  /** The binding of a PVC never changes, so it is read again only while its labels matter. */
  Entry get(Pod pod, String name, Predicate<Entry> labelsMatter)
      throws IOException, InterruptedException {
    Map<String, Entry> ofPod = entries.computeIfAbsent(pod.uid(), uid -> new HashMap<>());
    Entry entry = ofPod.get(name);
    if (entry == null
        || (entry.age.elapsed().compareTo(LABEL_AGE) > 0 && labelsMatter.test(entry))) {
      try {
        entry = read(pod.namespace(), name);
        ofPod.put(name, entry);
      } catch (IOException e) {
        if (entry == null) {
          throw e;
        }
        entry.age.reset().start();
      }
    }
    return entry;
  }

  private Entry read(String namespace, String name) throws IOException, InterruptedException {
    if (round.elapsed().compareTo(TIME_PER_ROUND) > 0) {
      throw new IOException("the API server is slow; reading the PVC is retried in a later round");
    }
    ApiAnswer response;
    try {
      response =
          api.send(
              "GET", "/api/v1/namespaces/" + namespace + "/persistentvolumeclaims/" + name, "", "");
    } catch (IOException | RuntimeException e) {
      throw new IOException("cannot get the PVC: " + ApiException.of(e).getMessage());
    }
    if (response.status() != 200) {
      throw new IOException("get on persistentvolumeclaims returned " + response.status());
    }
    JsonNode claim = JSON.readTree(response.body());
    String volume = claim.at("/spec/volumeName").asText();
    if (volume.isEmpty()) {
      throw new IOException("the PVC is not bound");
    }
    var labels = new HashMap<String, String>();
    claim
        .at("/metadata/labels")
        .properties()
        .forEach(label -> labels.put(label.getKey(), label.getValue().asText()));
    return new Entry(volume, labels, Stopwatch.createStarted());
  }
}
