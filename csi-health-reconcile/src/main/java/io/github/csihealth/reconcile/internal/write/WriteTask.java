package io.github.csihealth.reconcile.internal.write;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs an {@link ObjectWriter} in the queue of a controller, and logs its problems. */
public final class WriteTask<W extends Write> implements RequestQueue.Task {
  private final ObjectWriter<?, W> writer;
  private final RequestQueue queue;
  private final Consumer<Reason> onResponse;
  private Priority priority = Priority.ROUTINE;

  /** The reason of the writer's last step, other than {@code WRITE} and {@code BUSY}. */
  private Reason lastOutcome = Reason.UP_TO_DATE;

  /** Creates a task. {@code onResponse} must call {@link #schedule} or {@link #cancel}. */
  public WriteTask(ObjectWriter<?, W> writer, RequestQueue queue, Consumer<Reason> onResponse) {
    this.writer = writer;
    this.queue = queue;
    this.onResponse = onResponse;
  }

  /**
   * Queues the writer to run as soon as possible. After a rejection its priority is at best {@code
   * ROUTINE}, so that the retries of writes that a policy rejects cannot crowd out other writes.
   */
  public void schedule(Priority wanted) {
    boolean isRejected = lastOutcome == Reason.REFUSED || lastOutcome == Reason.FORBIDDEN;
    // Less urgent priorities compare as greater.
    priority = isRejected ? Comparators.max(wanted, Priority.ROUTINE) : wanted;
    queue.schedule(this, priority, Timeline.IMMEDIATELY);
  }

  public void cancel() {
    queue.cancel(this);
  }

  /** Whether the last outcome was a failure or a dropped write, or a wait for the retry of one. */
  public boolean hasFailed() {
    return switch (lastOutcome) {
      case REFUSED, FORBIDDEN, UNAVAILABLE, GATE_CLOSED, CLIENT_DROPS_HEALTH -> true;
      default -> false;
    };
  }

  @Override
  public boolean isRetrying() {
    return lastOutcome == Reason.UNAVAILABLE;
  }

  @Override
  public Optional<Request> nextRequest() {
    Step<W> step = writer.next();
    recordAndLog(step);
    step.lookAgain().ifPresent(delay -> queue.schedule(this, priority, queue.time().after(delay)));
    return step.write().map(this::request);
  }

  private Request request(W write) {
    HealthPatch patch = write.patch();
    String method = patch.body().isEmpty() ? "GET" : "PATCH";
    return new Request(method, patch.path(), patch.body(), response -> completed(write, response));
  }

  private void completed(W write, Response response) {
    Step<W> step = writer.completed(write, response);
    recordAndLog(step);
    onResponse.accept(step.reason());
  }

  private void recordAndLog(Step<W> step) {
    queue.log().debug(() -> describe(step));
    Reason previousOutcome = lastOutcome;
    if (step.reason() != Reason.WRITE && step.reason() != Reason.BUSY) {
      lastOutcome = step.reason();
    }
    if (step.problem().isPresent()) {
      logProblem(step.problem().get(), step.reason(), previousOutcome);
    }
  }

  private String describe(Step<W> step) {
    String body = step.write().map(write -> " " + write.patch().body()).orElse("");
    String nextCheck =
        step.lookAgain().map(delay -> ", next check in " + delay.toSeconds() + " s").orElse("");
    return writer + ": " + step.reason() + body + nextCheck;
  }

  private void logProblem(String problem, Reason reason, Reason previousOutcome) {
    if (reason == Reason.GATE_CLOSED) {
      return; // The controller logs the state of the feature gate itself, once for all objects.
    }
    if (reason == Reason.STORED) {
      // The only problem of a stored write is that it keeps being undone.
      queue.log().warnPerObject("undone", "conflict: " + writer + ": " + problem);
    } else if (reason == Reason.CLIENT_DROPS_HEALTH) {
      queue.log().warn(writer + " differs from its cached copy: " + problem);
    } else if (reason == Reason.REFUSED && previousOutcome != Reason.REFUSED) {
      queue.log().warnPerObject("newly rejected", writer + " is not written: " + problem);
    } else {
      queue.log().warnThrottled(reason.name(), writer + " is not written: " + problem);
    }
  }
}
