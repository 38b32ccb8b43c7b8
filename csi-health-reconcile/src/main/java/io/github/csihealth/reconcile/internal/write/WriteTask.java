package io.github.csihealth.reconcile.internal.write;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/** Runs an {@link ObjectWriter} in the queue of a controller, and logs its problems. */
public final class WriteTask<W extends Write> implements RequestQueue.Task {
  private final ObjectWriter<?, W> writer;
  private final RequestQueue queue;
  private final Consumer<Reason> onResponse;
  private Priority priority = Priority.ROUTINE;
  private Reason state = Reason.UP_TO_DATE;

  /** Creates a task. {@code onResponse} must call {@link #schedule} or {@link #cancel}. */
  public WriteTask(ObjectWriter<?, W> writer, RequestQueue queue, Consumer<Reason> onResponse) {
    this.writer = writer;
    this.queue = queue;
    this.onResponse = onResponse;
  }

  public void schedule(Priority wanted) {
    // However many writes a policy rejects, their retries must not crowd out the others.
    boolean isRejected = state == Reason.REFUSED || state == Reason.FORBIDDEN;
    priority = isRejected ? Comparators.max(wanted, Priority.ROUTINE) : wanted;
    queue.schedule(this, priority, Instant.MIN);
  }

  public void cancel() {
    queue.cancel(this);
  }

  /** The reason of the writer's last step, other than {@code WRITE} and {@code BUSY}. */
  public Reason state() {
    return state;
  }

  @Override
  public boolean isRetrying() {
    return state == Reason.UNAVAILABLE;
  }

  @Override
  public Optional<Request> nextRequest() {
    Step<W> step = writer.next();
    log(step);
    step.lookAgain().ifPresent(delay -> queue.schedule(this, priority, queue.time.after(delay)));
    return step.write().map(this::request);
  }

  private Request request(W write) {
    HealthPatch patch = write.patch();
    String method = patch.body().isEmpty() ? "GET" : "PATCH";
    return new Request(method, patch.path(), patch.body(), response -> completed(write, response));
  }

  private void completed(W write, Response response) {
    Step<W> step = writer.completed(write, response);
    log(step);
    onResponse.accept(step.reason());
  }

  private void log(Step<W> step) {
    Reason reason = step.reason();
    queue.log.debug(
        () ->
            writer
                + ": "
                + reason
                + step.write().map(write -> " " + write.patch().body()).orElse("")
                + step.lookAgain()
                    .map(time -> ", next check in " + time.toSeconds() + " s")
                    .orElse(""));
    boolean isNewRefusal = reason == Reason.REFUSED && state != reason;
    if (reason != Reason.WRITE && reason != Reason.BUSY) {
      state = reason;
    }
    String problem = step.problem().orElse("");
    if (problem.isEmpty() || reason == Reason.GATE_CLOSED) {
      return; // The controller explains the feature gate.
    } else if (reason == Reason.STORED) {
      queue.log.warnPerObject("undone", "conflict: " + writer + ": " + problem);
    } else if (isNewRefusal) {
      queue.log.warnPerObject("newly rejected", writer + " is not written: " + problem);
    } else {
      queue.log.warnThrottled(reason.name(), writer + " is not written: " + problem);
    }
  }
}
