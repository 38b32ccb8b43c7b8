package io.github.csihealth.runtime.internal.supervision;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The supervised task of a loop, for code that may also run before the loop has begun. Until then,
 * reports of progress are ignored. This class is thread-safe.
 */
public final class LoopTask {
  private final Supervisor supervisor;
  private final String name;

  /** Null until the loop has begun. */
  private volatile Supervisor.@Nullable Task task;

  public LoopTask(Supervisor supervisor, String name) {
    this.supervisor = supervisor;
    this.name = name;
  }

  /** Begins the task. The loop must close the result when it ends. */
  public Supervisor.Task begin() {
    Supervisor.Task begun = supervisor.begin(name);
    task = begun;
    return begun;
  }

  public void reportProgress() {
    expectProgressWithin(Duration.ZERO);
  }

  /** Reports progress. The loop may then be idle for this time plus the stall timeout. */
  public void expectProgressWithin(Duration time) {
    Supervisor.Task begun = task;
    if (begun != null) {
      begun.expectProgressWithin(time);
    }
  }

  public boolean hasBegun() {
    return task != null;
  }

  public boolean isStalled() {
    Supervisor.Task begun = task;
    return begun != null && begun.isStalled();
  }
}
