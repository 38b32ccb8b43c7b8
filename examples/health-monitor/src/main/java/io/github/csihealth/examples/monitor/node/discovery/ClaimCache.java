package io.github.csihealth.examples.monitor.node.discovery;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Stopwatch;
import com.google.common.collect.Streams;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.model.KubernetesJson;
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
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/**
 * The PVCs of the node's pods, and their PVs. They are read one by one, since a watch would send
 * every PVC to every node.
 */
final class ClaimCache {

  /** The time limit for reads in one round. After it, the round continues with the cached PVCs. */
  private static final Duration TIME_PER_ROUND = Duration.ofSeconds(10);

  private static final Duration LABEL_AGE = Duration.ofMinutes(5);
  private static final Pattern READ_ONLY_OPTION =
      Pattern.compile("(^|[, ])-*(ro|read[-_]?only)(=true)?($|,)");
  private static final Logger LOG = Loggers.forNodeAgent(ClaimCache.class);
  private static final ObjectMapper JSON = KubernetesJson.newMapper();

  /** The delay before reading PVs again after a 403, as with the RBAC of earlier releases. */
  private static final Duration AFTER_REJECTION = Duration.ofMinutes(5);

  /**
   * A cached PVC.
   *
   * @param isReadOnly whether it requests no writable access mode
   */
  record Entry(String volumeName, boolean isReadOnly, Map<String, String> labels, Stopwatch age) {}

  /**
   * A cached PV.
   *
   * @param driver empty if it is no CSI volume, or could not be read
   */
  private record Volume(VolumeAccess access, String driver) {
    static final Volume UNKNOWN = new Volume(VolumeAccess.AS_MOUNTED, "");
  }

  /**
   * A rejected read. The message omits the object's name, so that each cause is logged and
   * published only once.
   */
  private static final class RejectedException extends IOException {
    private static final long serialVersionUID = 1L;
    final int status;

    RejectedException(String what, int status) {
      super("get on the " + what + " returned " + status);
      this.status = status;
    }
  }

  private final KubernetesApi api;

  /** The PVCs by pod UID and PVC name, because a new pod may have a new PVC with the old name. */
  private final Map<String, Map<String, Entry>> entries = new HashMap<>();

  /** The PVs that could be read, by name. */
  private final Map<String, Volume> volumes = new HashMap<>();

  private final Stopwatch sinceRejection = Stopwatch.createUnstarted();
  private final Stopwatch round = Stopwatch.createUnstarted();

  ClaimCache(KubernetesApi api) {
    this.api = api;
  }

  void startRound(List<Pod> pods) {
    entries.keySet().retainAll(pods.stream().map(Pod::uid).collect(Collectors.toSet()));
    volumes
        .keySet()
        .retainAll(
            entries.values().stream()
                .flatMap(ofPod -> ofPod.values().stream())
                .map(Entry::volumeName)
                .collect(Collectors.toSet()));
    round.reset().start();
  }

  /**
   * Returns a PVC of a pod. Its binding never changes, so it is reread only while its labels
   * matter.
   */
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

  /**
   * Returns the access that a PVC and its PV specify. While the PV cannot be read, the mount
   * options decide.
   */
  VolumeAccess accessOf(Entry claim) throws InterruptedException {
    return claim.isReadOnly ? VolumeAccess.READ_ONLY : volumeOf(claim).access;
  }

  /** Returns the CSI driver of a PVC's PV; empty if it has none, or the PV cannot be read. */
  String driverOf(Entry claim) throws InterruptedException {
    return volumeOf(claim).driver;
  }

  private Volume volumeOf(Entry claim) throws InterruptedException {
    if (!volumes.containsKey(claim.volumeName)
        && (!sinceRejection.isRunning()
            || sinceRejection.elapsed().compareTo(AFTER_REJECTION) > 0)) {
      try {
        JsonNode spec = get("PV", "persistentvolumes/" + claim.volumeName).path("spec");
        volumes.put(claim.volumeName, new Volume(accessOf(spec), spec.at("/csi/driver").asText()));
      } catch (IOException e) {
        int status = e instanceof RejectedException rejected ? rejected.status : 0;
        if (status == 404) {
          volumes.put(claim.volumeName, Volume.UNKNOWN);
        } else if (status == 403) {
          if (!sinceRejection.isRunning()) {
            LOG.info(
                "no RBAC permission to get persistentvolumes, so a volume that is mounted read-only from the start is assumed to be intentionally read-only");
          }
          sinceRejection.reset().start();
        }
      }
    }
    return volumes.getOrDefault(claim.volumeName, Volume.UNKNOWN);
  }

  private static VolumeAccess accessOf(JsonNode volume) {
    boolean isReadOnly =
        volume.at("/csi/readOnly").asBoolean()
            || onlyReads(volume)
            || Streams.stream(volume.path("mountOptions"))
                .anyMatch(option -> READ_ONLY_OPTION.matcher(option.asText()).find());
    return isReadOnly ? VolumeAccess.READ_ONLY : VolumeAccess.READ_WRITE;
  }

  private static boolean onlyReads(JsonNode spec) {
    JsonNode modes = spec.path("accessModes");
    return modes.size() == 1 && modes.path(0).asText().equals("ReadOnlyMany");
  }

  private JsonNode get(String what, String path) throws IOException, InterruptedException {
    if (round.elapsed().compareTo(TIME_PER_ROUND) > 0) {
      throw new IOException(
          "the API server is slow; reading the " + what + " is retried in a later round");
    }
    ApiAnswer response;
    try {
      response = api.send("GET", "/api/v1/" + path, "", "");
    } catch (IOException | RuntimeException e) {
      throw new IOException("cannot get the " + what + ": " + ApiException.of(e).getMessage());
    }
    if (response.status() != 200) {
      throw new RejectedException(what, response.status());
    }
    return JSON.readTree(response.body());
  }

  private Entry read(String namespace, String name) throws IOException, InterruptedException {
    JsonNode claim = get("PVC", "namespaces/" + namespace + "/persistentvolumeclaims/" + name);
    String volume = claim.at("/spec/volumeName").asText();
    if (volume.isEmpty()) {
      throw new IOException("the PVC is not bound");
    }
    var labels = new HashMap<String, String>();
    claim
        .at("/metadata/labels")
        .properties()
        .forEach(label -> labels.put(label.getKey(), label.getValue().asText()));
    return new Entry(volume, onlyReads(claim.path("spec")), labels, Stopwatch.createStarted());
  }
}
