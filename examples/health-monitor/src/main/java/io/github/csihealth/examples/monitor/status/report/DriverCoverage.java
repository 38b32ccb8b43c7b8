package io.github.csihealth.examples.monitor.status.report;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * How well the PVCs of one driver are monitored.
 *
 * @param pvcs the number of its Bound PVCs
 * @param writer csi-external-health-monitor-controller if that sidecar writes the health; otherwise
 *     empty
 * @param fresh the number of PVCs whose health a heartbeat confirms as fresh
 * @param nodeAgent the number of PVCs whose mounts are all checked by node agents
 * @param storedIn where health was found, such as {@code status} or {@code pod-event}
 * @param gaps one for each cause
 */
public record DriverCoverage(
    String driver,
    int pvcs,
    Sidecars.State sidecar,
    Set<String> sidecarNamespaces,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) String writer,
    int fresh,
    int nodeAgent,
    Set<String> storedIn,
    @JsonIgnore List<Gap> gaps) {

  /** Stands for the driver of a PVC whose PV was not read, and that names no provisioner. */
  static final String UNKNOWN = "<unknown>";

  /** Stands for the driver of a PV that no CSI driver serves. */
  static final String NOT_CSI = "<not-csi>";

  boolean hasGap(Cause cause) {
    return gaps.stream().anyMatch(gap -> gap.cause() == cause);
  }

  /** The texts of all gaps, as one field of the JSON output. */
  @JsonProperty
  String gap() {
    return gaps.stream().map(Gap::text).collect(Collectors.joining(" "));
  }
}
