package io.github.csihealth.runtime.internal.monitor;

import com.google.common.base.Stopwatch;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.runtime.internal.supervision.Durations;
import io.github.csihealth.runtime.internal.supervision.ProbeResults;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the problems of a monitor that a restart may cure: stalls and broken watches. The monitor's
 * thread records watch problems, and any thread may query.
 */
final class LivenessCheck {
  /** For how many stall timeouts the probes fail after a watch problem has ended a term. */
  private static final int WATCH_PROBLEM_MEMORY = 3;

  private record WatchProblem(String cause, Stopwatch age) {}

  private final Supervisor supervisor;
  private final Source source;
  private final TermRunner terms;

  /**
   * The last watch problem that has ended a term, or null. It is kept because a standby runs no
   * watches, and so would otherwise look healthy at once.
   */
  private volatile @Nullable WatchProblem lastWatchProblem;

  LivenessCheck(Supervisor supervisor, Source source, TermRunner terms) {
    this.supervisor = supervisor;
    this.source = source;
    this.terms = terms;
  }

  ProbeResult liveness() {
    return ProbeResults.of(stall().or(this::watchProblem).or(this::recentWatchProblem));
  }

  /** Describes a crash, a stalled task or a blocked source, whether this replica leads or not. */
  Optional<String> stall() {
    return supervisor.problem().or(source::blockage);
  }

  /** Returns why the current term cannot watch PVs or PVCs, if that has lasted too long. */
  Optional<String> watchProblem() {
    return terms.current().flatMap(Term::watchProblem);
  }

  /** Keeps the probes failing for a while after this problem has ended the term. */
  void rememberWatchProblem(String cause) {
    lastWatchProblem = new WatchProblem(cause, Stopwatch.createStarted(supervisor.ticker()));
  }

  private Optional<String> recentWatchProblem() {
    Duration memory = supervisor.stallTimeout().multipliedBy(WATCH_PROBLEM_MEMORY);
    return Optional.ofNullable(lastWatchProblem)
        .filter(last -> Durations.elapsed(last.age()).compareTo(memory) < 0)
        .map(WatchProblem::cause);
  }
}
