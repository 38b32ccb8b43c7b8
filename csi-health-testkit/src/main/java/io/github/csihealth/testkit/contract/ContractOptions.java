package io.github.csihealth.testkit.contract;

import static com.google.common.base.Preconditions.checkArgument;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** The settings of a contract. An invalid value causes an {@link IllegalArgumentException}. */
public final class ContractOptions {
  final Set<ContractRule> rules = EnumSet.allOf(ContractRule.class);
  String driverName = FakeDriver.DEFAULT_NAME;
  Duration timeout = Duration.ofSeconds(15);
  @Nullable Integer histories;
  long seed = Long.getLong(History.SEED_PROPERTY, ThreadLocalRandom.current().nextInt(1_000_000));
  int maxConditions = 3;
  List<VolumeHealthCondition> conditions =
      List.of(
          new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow", "m1"),
          new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "PathDown", "m1"),
          new VolumeHealthCondition(VolumeHealthStatusType.INACCESSIBLE, "PathDown", "m1"),
          new VolumeHealthCondition(VolumeHealthStatusType.DATA_LOSS, "Lost", ""));

  ContractOptions() {
    rules.removeIf(ContractRule::isOptional);
  }

  /** Also checks these optional rules. */
  public ContractOptions enable(ContractRule... optional) {
    rules.addAll(List.of(optional));
    return this;
  }

  /** Tolerates violations of these rules. A test that runs into one is reported as skipped. */
  public ContractOptions disable(ContractRule... known) {
    List.of(known).forEach(rules::remove);
    return this;
  }

  /** Names the driver, if your controller has a fixed name for it. */
  public ContractOptions driverName(String name) {
    checkArgument(!name.isBlank(), "the driver name is empty");
    driverName = name;
    return this;
  }

  /**
   * How long the controller may take to react in real time, 15 seconds by default. It gets four
   * times as long to start.
   */
  public ContractOptions timeout(Duration limit) {
    checkArgument(limit.toMillis() > 0, "the timeout must be positive, not %s", limit);
    timeout = limit;
    return this;
  }

  /** The number of random histories: by default 25 on a simulated clock, and 3 in real time. */
  public ContractOptions histories(int count) {
    checkArgument(count > 0, "histories must be positive, not %s", count);
    histories = count;
    return this;
  }

  /**
   * The seed of the first random history. By default it is the system property {@code
   * csihealth.seed}, or random.
   */
  public ContractOptions seed(long first) {
    seed = first;
    return this;
  }

  /**
   * Limits reports to what your vendor API can express.
   *
   * @param perVolume how many conditions a volume can have at once
   * @param possible at least two, as your controller stores them
   */
  public ContractOptions conditions(int perVolume, VolumeHealthCondition... possible) {
    var report = VolumeHealthReport.of(possible);
    checkArgument(perVolume > 0, "perVolume must be positive, not %s", perVolume);
    checkArgument(
        report.conditions().size() >= 2 && report.problems().isEmpty(),
        "pass 2 to 16 different valid conditions, not %s",
        report);
    maxConditions = perVolume;
    conditions = report.conditions();
    return this;
  }
}
