package io.github.csihealth.csi.internal.poll;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.math.IntMath;
import io.github.csihealth.csi.internal.poll.ListResult.Outcome;
import io.grpc.Deadline;
import java.time.Duration;

/**
 * Decides how many volumes a {@link CautiousAudit} calls in each poll. The backend may have a
 * quota, which the lists need more than the audit does.
 *
 * <p>A sample begins with one volume, and grows while its calls succeed. It grows so slowly that
 * the calls in one time window of a quota exceed those in the previous window by about half a
 * sample. The first calls to be throttled are then those of the window's last audit, and no list
 * follows them. With n polls in a window, that allows a growth of 1/(2n²) per poll. Failed calls
 * halve the sample.
 *
 * <p>If the window is longer than assumed, or the quota just fits the lists, only a throttled list
 * reveals the quota. The sample then starts over, and grows at the slowest pace from then on.
 */
final class AuditSize {

  /** The longest time window of a quota that is assumed. */
  private static final Duration QUOTA_WINDOW = Duration.ofMinutes(5);

  // The growth per poll, as a share of the sample.
  private static final double SLOWEST_GROWTH = 0.005;
  private static final double FASTEST_GROWTH = 0.5;

  /**
   * Polls that follow each other within this time, as in a test, are for a backend that needs no
   * such care.
   */
  private static final Duration RAPID_POLLS = Duration.ofSeconds(1);

  /** How many polls the sample does not grow after a failure. */
  private static final int POLLS_AFTER_FAILURE = 8;

  /** How many polls skip an audit that cannot work. */
  private static final int LONG_PAUSE = 60;

  private final int max;
  private final PollTime time;

  /** The mean size of a sample. */
  private double size = 1;

  /** The fraction of a call that earlier samples have left over. One half rounds to nearest. */
  private double leftOver = 0.5;

  private Deadline lastPoll;
  private int skipsLeft;

  /** How many more audits must succeed before the sample grows. */
  private int successesUntilGrowth = 1;

  /** How many audits in a row have had only failed calls. */
  private int failuresInARow;

  private boolean hasAnyCallWorked;
  private boolean hasLastAuditFailed;
  private boolean hasCalledSinceFailedList;
  private boolean hasListBeenThrottled;

  /** How many polls to skip if a list is throttled although the sample has only one volume. */
  private int pauseWithoutSpareQuota = LONG_PAUSE;

  AuditSize(int max, PollTime time) {
    this.max = max;
    this.time = time;
    lastPoll = time.now();
  }

  /**
   * Advances by one poll, and returns the size of its sample.
   *
   * @param volumeCount limits the growth, so that new volumes in a small cluster cause no burst
   */
  int takeNext(int volumeCount) {
    Duration interval = Duration.ofMillis(-lastPoll.timeRemaining(MILLISECONDS));
    lastPoll = time.now();
    if (skipsLeft > 0) {
      skipsLeft--;
      return 0;
    }
    if (successesUntilGrowth == 0) {
      size = Math.min(size * (1 + growthAfter(interval)), Math.max(1, volumeCount));
      successesUntilGrowth = 1;
    }
    size = Math.min(size, max);
    double calls = size + leftOver;
    leftOver = calls % 1;
    return (int) calls;
  }

  private double growthAfter(Duration interval) {
    if (hasListBeenThrottled) {
      return SLOWEST_GROWTH;
    }
    if (interval.compareTo(RAPID_POLLS) < 0) {
      return FASTEST_GROWTH;
    }
    double shareOfWindow = (double) interval.toMillis() / QUOTA_WINDOW.toMillis();
    return Math.clamp(shareOfWindow * shareOfWindow / 2, SLOWEST_GROWTH, FASTEST_GROWTH);
  }

  /**
   * Records the calls of one audit.
   *
   * @param answered how many calls returned health or {@code NOT_FOUND}
   * @param failed how many other calls there were
   * @param isTransient whether a failure may pass by itself
   */
  void recordCalls(int answered, int failed, boolean isTransient) {
    if (answered + failed == 0) {
      return;
    }
    hasCalledSinceFailedList = true;
    hasLastAuditFailed = failed > 0;
    hasAnyCallWorked |= answered > 0;
    failuresInARow = answered > 0 ? 0 : IntMath.saturatedAdd(failuresInARow, 1);
    if (failed == 0) {
      successesUntilGrowth--;
    } else if (answered > 0) {
      shrinkTo(Math.max(1, size / 2));
    } else {
      shrinkTo(1);
      // Calls that have never worked may need secrets, and then never will.
      boolean mayWork = hasAnyCallWorked || isTransient;
      skipsLeft = mayWork ? PollOrder.skipsAfter(failuresInARow) : LONG_PAUSE;
    }
  }

  /** Records a failed list, for which the calls of an earlier audit may be to blame. */
  void recordFailedList(Outcome outcome) {
    if (!hasCalledSinceFailedList) {
      return;
    }
    hasCalledSinceFailedList = false;
    if (outcome == Outcome.THROTTLED) {
      hasListBeenThrottled = true;
      if (size < 2) {
        skipsLeft = pauseWithoutSpareQuota;
        pauseWithoutSpareQuota = IntMath.saturatedMultiply(pauseWithoutSpareQuota, 2);
      }
      shrinkTo(1);
    } else if (hasLastAuditFailed) {
      shrinkTo(1); // Some drivers report a quota with another code.
    }
  }

  private void shrinkTo(double smaller) {
    size = smaller;
    successesUntilGrowth = POLLS_AFTER_FAILURE;
  }
}
