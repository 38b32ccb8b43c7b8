package io.github.csihealth.testkit.conformance;

import static com.google.common.base.Preconditions.checkArgument;

import io.grpc.Channel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tries the rules for health on a CSI driver.
 *
 * <pre>{@code
 * List<RuleResult> results = DriverConformance.of(channel).faults(myFaults).run();
 * }</pre>
 *
 * <p>Most rules need a volume with a fault. If the driver offers CREATE_DELETE_VOLUME, the volumes
 * are created and published for each rule, and deleted afterwards. Nothing else may be wrong with
 * the storage meanwhile.
 */
public final class DriverConformance {

  private static final List<Rule> RULES =
      Stream.of(
              IdentityRules.RULES,
              ReportRules.of(HealthCall.GET),
              VolumeRules.of(HealthCall.GET),
              ReportRules.of(HealthCall.LIST),
              ListRules.RULES,
              ReportRules.of(HealthCall.NODE),
              VolumeRules.of(HealthCall.NODE),
              VolumeRules.OF_PATHS,
              ReportRules.of(HealthCall.STORAGE),
              CallRules.RULES,
              List.of(ListRules.OLD_TOKEN))
          .flatMap(List::stream)
          .toList();

  final Channel channel;
  @Nullable FaultInjector faults;
  List<String> volumes = List.of();
  Map<String, String> volumePaths = Map.of();
  Map<String, String> secrets = Map.of();
  Duration timeout = Duration.ofSeconds(15);
  private boolean checksVolumeConditions;

  private DriverConformance(Channel channel) {
    this.channel = channel;
  }

  /** Tries the driver behind this channel. */
  public static DriverConformance of(Channel channel) {
    return new DriverConformance(channel);
  }

  /** Sets what makes faults. Without it, the rules that need one are INCONCLUSIVE. */
  public DriverConformance faults(FaultInjector faults) {
    this.faults = faults;
    return this;
  }

  /**
   * Sets existing healthy volumes to use instead of new ones. Three are enough for all rules. The
   * rules about NodeGetVolumeHealth are INCONCLUSIVE if they are not published on the driver's
   * node.
   */
  public DriverConformance volumes(List<String> volumeIds) {
    this.volumes = List.copyOf(volumeIds);
    return this;
  }

  /**
   * Sets secrets to send with all calls that take them, the health calls included. No result tells
   * them, even if the driver repeats them.
   */
  public DriverConformance secrets(Map<String, String> secrets) {
    this.secrets = Map.copyOf(secrets);
    return this;
  }

  /**
   * Also checks the legacy {@code VolumeCondition} of CSI v1.12 in ListVolumes, ControllerGetVolume
   * and NodeGetVolumeStats. These rules are skipped for a service without the VOLUME_CONDITION
   * capability.
   */
  public DriverConformance volumeConditions() {
    this.checksVolumeConditions = true;
    return this;
  }

  /**
   * Sets the absolute paths at which existing {@link #volumes} are published, by volume ID. Only
   * the NodeGetVolumeStats rules of {@link #volumeConditions} use them.
   *
   * @throws IllegalArgumentException if a path is not absolute
   */
  public DriverConformance volumePaths(Map<String, String> paths) {
    for (String path : paths.values()) {
      checkArgument(Path.of(path).isAbsolute(), "the volume path is not absolute: %s", path);
    }
    this.volumePaths = Map.copyOf(paths);
    return this;
  }

  /** Sets how long a call may take. The default is 15 seconds. */
  public DriverConformance timeout(Duration timeout) {
    this.timeout = timeout;
    return this;
  }

  /** Tries all rules, one after the other. */
  public List<RuleResult> run() {
    return run(result -> {});
  }

  /** Tries all rules, one after the other, and passes on each result at once. */
  public List<RuleResult> run(Consumer<RuleResult> progress) {
    return selectedRules().map(this::check).peek(progress).toList();
  }

  static List<Rule> rules() {
    return RULES;
  }

  Stream<Rule> selectedRules() {
    return checksVolumeConditions
        ? Stream.concat(RULES.stream(), LegacyRules.RULES.stream())
            .sorted(Comparator.comparing(ListRules.OLD_TOKEN::equals))
        : RULES.stream();
  }

  RuleResult check(Rule rule) {
    return Trial.of(rule, this).result();
  }
}
