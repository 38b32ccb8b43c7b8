package io.github.csihealth.testkit.cluster;

import static java.util.stream.Collectors.joining;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * An immutable snapshot of a small, consistent cluster: the volumes of a CSI driver with their
 * PersistentVolumeClaims (PVCs) and pods, and the health that the driver reports. To get random
 * ones, declare a {@code @ForAll TestCluster} parameter in a jqwik property.
 *
 * <p>Most PVCs are bound, and most reports are equal or close to the stored health. The rest are
 * edge cases: a PVC is Pending or was recreated, a volume belongs to another driver, a newer API
 * server has stored a status that this library reads as {@code Unknown}, or a report violates the
 * CSI specification.
 *
 * @param driver the name of the CSI driver
 * @param now the current time, which can be before or after the stored transition times. The code
 *     under test must use it, for example through {@code new ManualClock(cluster.now())}
 * @param volumes the volumes, each with its PVC, pod and reported health
 * @param nodes the nodes on which the driver runs
 * @param others the JSON of objects that are easily confused with those of the volumes: more pods
 *     that use the same PVCs, and healthy PVCs with the same names in another namespace
 */
public record TestCluster(
    String driver, Instant now, List<Volume> volumes, List<Node> nodes, List<String> others) {

  public TestCluster {
    volumes = ImmutableList.copyOf(volumes);
    nodes = ImmutableList.copyOf(nodes);
    others = ImmutableList.copyOf(others);
  }

  /** Returns the driver's report for each volume, keyed by volume handle. */
  public Map<String, VolumeHealthReport> reports() {
    var reports = ImmutableMap.<String, VolumeHealthReport>builder();
    volumes.forEach(volume -> reports.put(volume.health().getVolumeId(), volume.report()));
    return reports.buildOrThrow();
  }

  /** Returns the JSON of all objects, for example to pass to {@code InMemoryApiServer.create}. */
  public List<String> objects() {
    return Stream.of(
            volumes.stream()
                .flatMap(
                    volume -> Stream.of(volume.claimJson(), volume.volumeJson(), volume.podJson())),
            nodes.stream().map(Node::csiNodeJson),
            others.stream())
        .flatMap(objects -> objects)
        .toList();
  }

  /** Returns the driver and the time, and one line for each volume and node. */
  @Override
  public String toString() {
    String lines =
        Stream.of(volumes, nodes)
            .flatMap(List::stream)
            .map(part -> "\n    " + part)
            .collect(joining());
    return driver + " at " + now + lines;
  }

  /**
   * A volume of a {@link TestCluster}: its Kubernetes objects as the API server returns them, and
   * its health as the driver reports it.
   *
   * @param claimJson the JSON of the PVC
   * @param volumeJson the JSON of the PersistentVolume
   * @param podJson the JSON of a pod that uses the PVC
   * @param health the CSI message that the driver sends for the volume
   */
  public record Volume(String claimJson, String volumeJson, String podJson, VolumeHealth health) {

    /** Returns the parsed PVC, including its stored health. */
    public Claim claim() {
      return Claim.parse(claimJson);
    }

    /** Returns the parsed PersistentVolume. */
    public PersistentVolume volume() {
      return PersistentVolume.parse(volumeJson);
    }

    /** Returns the parsed pod. */
    public Pod pod() {
      return Pod.parse(podJson);
    }

    /** Returns the driver's {@link #health()} message as a report. */
    public VolumeHealthReport report() {
      return HealthMapping.toReport(health);
    }

    /** Returns the stored and the reported health, on one line. */
    @Override
    public String toString() {
      return "%s%s; %s reports %s"
          .formatted(
              Summaries.of(claim()),
              bindingNote(),
              volume().driver(),
              Summaries.shortened(report()));
    }

    private String bindingNote() {
      if (claim().volumeName().isEmpty()) {
        return " (not bound)";
      }
      if (!volume().isBoundTo(claim())) {
        return " (bound to a volume of an older PVC)";
      }
      return "";
    }
  }

  /**
   * A node of a {@link TestCluster}, on which the driver runs.
   *
   * @param csiNodeJson the JSON of the CSINode, as the API server returns it
   * @param health the driver's response about its storage backends
   */
  public record Node(String csiNodeJson, NodeGetStorageHealthResponse health) {

    /** Returns the parsed CSINode, including its stored health. */
    public CsiNode csiNode() {
      return CsiNode.parse(csiNodeJson);
    }

    /** Returns the driver's {@link #health()} response as a report. */
    public StorageHealthReport report() {
      return HealthMapping.toReport(health);
    }

    /** Returns the stored and the reported health, on one line. */
    @Override
    public String toString() {
      List<StorageHealthCondition> stored =
          csiNode().storageHealth().values().stream()
              .flatMap(health -> health.conditions().stream())
              .toList();
      return "%s: %s; the driver reports %s"
          .formatted(
              csiNode().name(),
              summarize(stored),
              report().isUnknown() ? "unknown" : summarize(report().faults()));
    }

    private static String summarize(List<StorageHealthCondition> conditions) {
      return conditions.isEmpty()
          ? "healthy"
          : Summaries.shortened(
              conditions.stream()
                  .map(condition -> condition.status().value() + "/" + condition.reason())
                  .toList());
    }
  }
}
