package io.github.csihealth.reconcile.internal.write;

import io.github.csihealth.reconcile.Plan.Reason;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What an {@link ObjectWriter} wants done next. The components are those of a public {@code Plan}.
 *
 * @param write the write to send now
 * @param lookAgain the delay after which to call the writer again
 * @param problem what went wrong, for the log
 */
public record Step<W>(
    Reason reason, Optional<W> write, Optional<Duration> lookAgain, Optional<String> problem) {

  public static <W> Step<W> send(W write) {
    return new Step<>(Reason.WRITE, Optional.of(write), Optional.empty(), Optional.empty());
  }

  public static <W> Step<W> done(Reason reason) {
    return new Step<>(reason, Optional.empty(), Optional.empty(), Optional.empty());
  }

  public static <W> Step<W> after(Duration delay, Reason reason) {
    return new Step<>(reason, Optional.empty(), Optional.of(delay), Optional.empty());
  }

  public Step<W> withProblem(String problem) {
    return new Step<>(reason, write, lookAgain, Optional.of(problem));
  }

  /** Returns this step, with a delay of at most {@code limit}. */
  public Step<W> lookingAgainWithin(Duration limit) {
    boolean isSoonEnough = lookAgain.isPresent() && lookAgain.get().compareTo(limit) <= 0;
    return isSoonEnough ? this : new Step<>(reason, write, Optional.of(limit), problem);
  }

  /**
   * Combines two waits into one with the shorter delay. It has the reason of this step, unless that
   * is {@code UP_TO_DATE}.
   */
  Step<W> combinedWith(Step<W> other) {
    return new Step<>(
        reason == Reason.UP_TO_DATE ? other.reason : reason,
        write,
        Stream.concat(lookAgain.stream(), other.lookAgain.stream()).min(Duration::compareTo),
        problem);
  }
}
