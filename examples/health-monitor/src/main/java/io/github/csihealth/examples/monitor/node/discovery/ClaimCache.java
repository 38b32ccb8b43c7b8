package io.github.csihealth.examples.monitor.node.discovery;

import static java.net.HttpURLConnection.HTTP_FORBIDDEN;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Stopwatch;
import com.google.common.base.Ticker;
import com.google.common.collect.Streams;
import io.github.csihealth.csi.mount.VolumeAccess;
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

/**
 * The PVCs of the node's pods, and their PVs. They are read one by one, since a watch would send
 * every PVC to every node.
 */
final class ClaimCache {

  /** How old a cached PVC may be before it is read again, if its labels matter. */
  private static final Duration MAX_LABEL_AGE = Duration.ofMinutes(5);

  /**
   * Finds a read-only flag in a mount option, as in {@code ro}, {@code noatime,ro} or {@code
   * --read-only=true}.
   */
  private static final Pattern READ_ONLY_OPTION =
      Pattern.compile("(^|[, ])-*(ro|read[-_]?only)(=true)?($|,)");

  /**
   * A cached PVC.
   *
   * @param isReadOnly whether it requests no writable access mode
   * @param age the time since the last attempt to read the PVC
   */
  record Entry(String volumeName, boolean isReadOnly, Map<String, String> labels, Stopwatch age) {}

  /**
   * A cached PV.
   *
   * @param driver empty if no CSI driver serves it, or it could not be read
   * @param isForOneNode whether its access modes keep it from being attached to two nodes
   */
  record Volume(VolumeAccess access, String driver, boolean isForOneNode) {
    static final Volume UNKNOWN =
        new Volume(VolumeAccess.AS_MOUNTED, /* driver= */ "", /* isForOneNode= */ false);

    static Volume of(JsonNode json) {
      PersistentVolume volume =
          PersistentVolume.fromMigratedTree(json).orElseGet(() -> PersistentVolume.fromTree(json));
      boolean isShared =
          volume.accessModes().contains(AccessMode.READ_WRITE_MANY)
              || volume.accessModes().contains(AccessMode.READ_ONLY_MANY);
      return new Volume(
          accessIn(json.path("spec")), volume.driver(), /* isForOneNode= */ !isShared);
    }
  }

  private final ApiReads api;
  private final Ticker ticker;

  /** The PVCs by pod UID and PVC name, because a new pod may have a new PVC with the old name. */
  private final Map<String, Map<String, Entry>> entries = new HashMap<>();

  /** The PVs that could be read, by name. */
  private final Map<String, Volume> volumes = new HashMap<>();

  ClaimCache(KubernetesApi api) {
    this(api, Ticker.systemTicker());
  }

  ClaimCache(KubernetesApi api, Ticker ticker) {
    this.api = new ApiReads(api, ticker);
    this.ticker = ticker;
  }

  /** Forgets the PVCs and PVs that none of these pods uses, and renews the time for reads. */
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
   * Returns a PVC of a pod, and reads it unless it is cached. The binding of a PVC never changes,
   * so it is read again only for its labels.
   *
   * @param labelsMatter whether the caller needs current labels of the cached PVC
   */
  Entry getOrRead(Pod pod, String name, Predicate<Entry> labelsMatter)
      throws IOException, InterruptedException {
    Map<String, Entry> ofPod = entries.computeIfAbsent(pod.uid(), uid -> new HashMap<>());
    Entry cached = ofPod.get(name);
    if (cached != null && !needsNewLabels(cached, labelsMatter)) {
      return cached;
    }
    try {
      Entry entry = read(pod.namespace(), name);
      ofPod.put(name, entry);
      return entry;
    } catch (IOException e) {
      if (cached == null) {
        throw e;
      }
      // Keep the old labels, and try again only after another MAX_LABEL_AGE.
      cached.age().reset().start();
      return cached;
    }
  }

  private static boolean needsNewLabels(Entry cached, Predicate<Entry> labelsMatter) {
    return cached.age().elapsed().compareTo(MAX_LABEL_AGE) > 0 && labelsMatter.test(cached);
  }

  /**
   * Returns the access that a PVC and its PV specify. While the PV cannot be read, the mount
   * options decide.
   *
   * @throws IOException if the agent may not read the PV
   */
  VolumeAccess getOrReadAccess(Entry claim) throws IOException, InterruptedException {
    return claim.isReadOnly() ? VolumeAccess.READ_ONLY : getOrReadVolume(claim).access();
  }

  /**
   * Returns the PV of a PVC, and reads it unless it is cached; {@link Volume#UNKNOWN} if that
   * fails.
   *
   * @throws IOException if the agent may not read the PV. That does not pass by itself, and the
   *     agent would miss some faults for as long as it lasts.
   */
  Volume getOrReadVolume(Entry claim) throws IOException, InterruptedException {
    String name = claim.volumeName();
    if (!volumes.containsKey(name)) {
      try {
        volumes.put(name, Volume.of(api.get("PV", "persistentvolumes/" + name)));
      } catch (ApiReads.RejectedException e) {
        if (ApiResponses.provesAbsenceOf(name, e.response())) {
          volumes.put(name, Volume.UNKNOWN);
        } else if (e.response().status() == HTTP_FORBIDDEN) {
          throw e;
        }
      } catch (IOException e) {
        return Volume.UNKNOWN; // The next round reads the PV again.
      }
    }
    return volumes.getOrDefault(name, Volume.UNKNOWN);
  }

  private static VolumeAccess accessIn(JsonNode volumeSpec) {
    boolean isReadOnly =
        hasReadOnlySource(volumeSpec)
            || hasOnlyReadOnlyMany(volumeSpec)
            || hasReadOnlyOption(volumeSpec);
    return isReadOnly ? VolumeAccess.READ_ONLY : VolumeAccess.READ_WRITE;
  }

  /**
   * Tests all fields of the spec, because the source is under the name of its type, such as {@code
   * csi}.
   */
  private static boolean hasReadOnlySource(JsonNode volumeSpec) {
    return Streams.stream(volumeSpec).anyMatch(source -> source.path("readOnly").asBoolean());
  }

  private static boolean hasReadOnlyOption(JsonNode volumeSpec) {
    return Streams.stream(volumeSpec.path("mountOptions"))
        .anyMatch(option -> READ_ONLY_OPTION.matcher(option.asText()).find());
  }

  private static boolean hasOnlyReadOnlyMany(JsonNode spec) {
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
    return new Entry(
        volume, hasOnlyReadOnlyMany(claim.path("spec")), labels, Stopwatch.createStarted(ticker));
  }
}
