package io.github.csihealth.examples.monitor.node.discovery;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Stopwatch;
import com.google.common.collect.Streams;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.examples.monitor.kubernetes.ApiResponses;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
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

  private static final Duration LABEL_AGE = Duration.ofMinutes(5);
  private static final Pattern READ_ONLY_OPTION =
      Pattern.compile("(^|[, ])-*(ro|read[-_]?only)(=true)?($|,)");
  private static final Logger LOG = Loggers.forNodeAgent(ClaimCache.class);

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
   * @param driver empty if no CSI driver serves it, or it could not be read
   * @param isForOneNode whether its access modes keep it from being attached to two nodes
   */
  record Volume(VolumeAccess access, String driver, boolean isForOneNode) {
    static final Volume UNKNOWN = new Volume(VolumeAccess.AS_MOUNTED, "", false);

    static Volume of(JsonNode json) {
      PersistentVolume volume =
          PersistentVolume.fromMigratedTree(json).orElseGet(() -> PersistentVolume.fromTree(json));
      boolean isShared =
          volume.accessModes().contains(AccessMode.READ_WRITE_MANY)
              || volume.accessModes().contains(AccessMode.READ_ONLY_MANY);
      return new Volume(accessOf(json.path("spec")), volume.driver(), !isShared);
    }
  }

  private final ApiReads api;

  /** The PVCs by pod UID and PVC name, because a new pod may have a new PVC with the old name. */
  private final Map<String, Map<String, Entry>> entries = new HashMap<>();

  /** The PVs that could be read, by name. */
  private final Map<String, Volume> volumes = new HashMap<>();

  private final Stopwatch sinceRejection = Stopwatch.createUnstarted();

  ClaimCache(KubernetesApi api) {
    this.api = new ApiReads(api);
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
    api.startRound();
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

  Volume volumeOf(Entry claim) throws InterruptedException {
    if (!volumes.containsKey(claim.volumeName)
        && (!sinceRejection.isRunning()
            || sinceRejection.elapsed().compareTo(AFTER_REJECTION) > 0)) {
      try {
        volumes.put(
            claim.volumeName, Volume.of(api.get("PV", "persistentvolumes/" + claim.volumeName)));
      } catch (ApiReads.RejectedException e) {
        if (ApiResponses.provesAbsenceOf(claim.volumeName, e.response)) {
          volumes.put(claim.volumeName, Volume.UNKNOWN);
        } else if (e.response.status() == 403) {
          if (!sinceRejection.isRunning()) {
            LOG.info(
                "no RBAC permission to get persistentvolumes, so a volume that is mounted read-only from the start is assumed to be intentionally read-only");
          }
          sinceRejection.reset().start();
        }
      } catch (IOException e) {
        return Volume.UNKNOWN; // The next round reads the PV again.
      }
    }
    return volumes.getOrDefault(claim.volumeName, Volume.UNKNOWN);
  }

  private static VolumeAccess accessOf(JsonNode volume) {
    boolean isReadOnly =
        Streams.stream(volume).anyMatch(source -> source.path("readOnly").asBoolean())
            || onlyReads(volume)
            || Streams.stream(volume.path("mountOptions"))
                .anyMatch(option -> READ_ONLY_OPTION.matcher(option.asText()).find());
    return isReadOnly ? VolumeAccess.READ_ONLY : VolumeAccess.READ_WRITE;
  }

  private static boolean onlyReads(JsonNode spec) {
    JsonNode modes = spec.path("accessModes");
    return modes.size() == 1 && modes.path(0).asText().equals("ReadOnlyMany");
  }

  private Entry read(String namespace, String name) throws IOException, InterruptedException {
    JsonNode claim = api.get("PVC", "namespaces/" + namespace + "/persistentvolumeclaims/" + name);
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
