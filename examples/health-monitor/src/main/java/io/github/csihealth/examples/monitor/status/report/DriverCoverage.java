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
 * @param writer the name of the upstream sidecar, if that writes the health; otherwise empty
 * @param fresh the PVCs whose health a heartbeat confirms as fresh
 * @param nodeAgent the PVCs whose mounts are all checked by node agents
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

  static final String UNKNOWN = "<unknown>";
  static final String NOT_CSI = "<not-csi>";

  boolean hasGap(Cause cause) {
    return gaps.stream().anyMatch(gap -> gap.cause() == cause);
  }

  @JsonProperty
  String gap() {
    return gaps.stream().map(Gap::text).collect(Collectors.joining(" "));
  }
}
