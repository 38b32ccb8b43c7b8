package io.github.csihealth.testkit.contract;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a contract test. Change them by overriding {@link ControllerContract#configure
 * ControllerContract.configure}, or the same method of another contract.
 *
 * <table class="striped">
 * <caption>Defaults</caption>
 * <tr><th>Option</th><th>Default</th></tr>
 * <tr><td>{@link #enable enable}, {@link #disable disable}</td>
 *     <td>All required rules, and no optional rule</td></tr>
 * <tr><td>{@link #driverName(String) driverName}</td>
 *     <td>{@value FakeDriver#DEFAULT_NAME}</td></tr>
 * <tr><td>{@link #timeout(Duration) timeout}</td><td>15 seconds</td></tr>
 * <tr><td>{@link #histories(int) histories} of a {@link ControllerContract}</td>
 *     <td>25 on a simulated clock, and 3 in real time</td></tr>
 * <tr><td>{@link #histories(int) histories} of a {@link ReconcilerContract}</td>
 *     <td>300 per rule</td></tr>
 * <tr><td>{@link #histories(int) histories} of a {@link PodWriterContract} or
 *     {@link CsiNodeWriterContract}</td>
 *     <td>30</td></tr>
 * <tr><td>{@link #seed(long) seed}</td>
 *     <td>The system property {@code csihealth.seed}, or a random seed if it is not set</td></tr>
 * <tr><td>{@link #conditions(int, VolumeHealthCondition...) conditions}</td>
 *     <td>Up to 3 per volume for a controller, and up to 16 for a function</td></tr>
 * </table>
 *
 * <p>The methods throw {@link IllegalArgumentException} for an invalid value.
 */
public final class ContractOptions {
  static final String SEED_PROPERTY = "csihealth.seed";

  /** As good as forever, but short enough that its multiples do not overflow. */
  private static final Duration LONGEST_TIMEOUT = Duration.ofDays(100 * 365);

  private static final int RANDOM_SEED_BOUND = 1_000_000;

  // The contracts read the following fields directly, and never change them.

  /** The enabled rules. */
  final Set<ContractRule> rules = EnumSet.allOf(ContractRule.class);

  String driverName = FakeDriver.DEFAULT_NAME;
  Duration timeout = Duration.ofSeconds(15);

  /**
   * The extra wait for a controller in real time that has not resumed after an outage. If it
   * resumes within this time, the test is skipped instead of failing. Only the testkit's own tests
   * change it.
   */
  Duration longPause = Duration.ofMinutes(2);

  /**
   * The time limit for shrinking a random history that has failed. A busy machine shrinks less in
   * this time, and so may report a longer history. Only the testkit's own tests change it.
   */
  Duration timeToShrink = Duration.ofSeconds(45);

  /** Null until the user sets it, because each contract has its own default. */
  private @Nullable Integer histories;

  long seed = Long.getLong(SEED_PROPERTY, ThreadLocalRandom.current().nextInt(RANDOM_SEED_BOUND));

  /** Whether the user has replaced the defaults of {@code maxConditions} and {@code conditions}. */
  boolean hasCustomConditions;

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

  /** Enables the given {@linkplain ContractRule#isOptional optional} rules. */
  public ContractOptions enable(ContractRule... optional) {
    rules.addAll(List.of(optional));
    return this;
  }

  /**
   * Disables the given rules, to tolerate known violations. A {@link ControllerContract} skips
   * their tests, and leaves out the outages whose fault is the subject of a disabled rule. Any
   * other test that runs into such a violation is skipped too, with a warning on {@link
   * System#err}. The contracts for functions omit the tests of disabled rules.
   *
   * <p>A contract fails if it checks no rule at all. So does the test of an enabled rule that has
   * nothing to check without the disabled ones, such as a rule about outages.
   */
  public ContractOptions disable(ContractRule... known) {
    List.of(known).forEach(rules::remove);
    return this;
  }

  /** Sets the name of the CSI driver, for a controller that expects a fixed name. */
  public ContractOptions driverName(String name) {
    checkArgument(!name.isBlank(), "the driver name is empty");
    driverName = name;
    return this;
  }

  /**
   * Sets how long the controller may take to react, in real time. A controller that is not stepped
   * gets four times as long to start.
   *
   * <p>In real time, a controller has three timeouts to resume after an outage. The test then waits
   * for up to two more minutes before it fails. If the controller resumes that late, as with a
   * circuit breaker, the test is skipped.
   */
  public ContractOptions timeout(Duration limit) {
    checkArgument(MILLISECONDS.convert(limit) > 0, "the timeout must be positive, not %s", limit);
    timeout = Comparators.min(limit, LONGEST_TIMEOUT);
    return this;
  }

  /**
   * Sets the number of random histories, which are sequences of reports and failures. A {@link
   * ControllerContract} runs them once no rule is violated.
   */
  public ContractOptions histories(int count) {
    checkArgument(count > 0, "histories must be positive, not %s", count);
    histories = count;
    return this;
  }

  /**
   * Sets the seed of the first random history, to reproduce a failure. The seed chooses the steps
   * and the kinds of objects. Run the whole class with the same rules, because a {@link
   * ControllerContract} varies its PVCs only after the tests of {@link
   * ContractRule#ALL_VOLUMES_IN_USE_ARE_MONITORED} and {@link
   * ContractRule#ANY_VOLUME_HANDLE_IS_SUPPORTED} have passed. The first rule varies their states,
   * and the second their volume handles.
   */
  public ContractOptions seed(long first) {
    seed = first;
    return this;
  }

  /**
   * Limits the generated reports to what your vendor API can express.
   *
   * @param perVolume the maximum number of conditions that a volume has at once
   * @param possible 2 to 16 distinct, valid conditions to choose from, as your controller stores
   *     them
   */
  public ContractOptions conditions(int perVolume, VolumeHealthCondition... possible) {
    var report = VolumeHealthReport.of(possible);
    checkArgument(perVolume > 0, "perVolume must be positive, not %s", perVolume);
    checkArgument(
        report.faults().size() >= 2 && report.problems().isEmpty(),
        "pass 2 to 16 different valid conditions, not %s",
        report);
    hasCustomConditions = true;
    maxConditions = perVolume;
    conditions = report.faults();
    return this;
  }

  boolean isEnabled(ContractRule rule) {
    return rules.contains(rule);
  }

  /**
   * Returns the enabled rules among those that apply to a contract.
   *
   * @throws AssertionError if there are none
   */
  List<ContractRule> enabledAmong(List<ContractRule> applicable) {
    List<ContractRule> enabled = applicable.stream().filter(this::isEnabled).toList();
    if (enabled.isEmpty()) {
      throw new AssertionError(
          "The contract checks nothing, because none of its rules is enabled. In configure, enable at least one of "
              + applicable);
    }
    return enabled;
  }

  /** Returns the number of random histories that the user has set, or else the given default. */
  int historiesOr(int defaultCount) {
    return Objects.requireNonNullElse(histories, defaultCount);
  }
}
