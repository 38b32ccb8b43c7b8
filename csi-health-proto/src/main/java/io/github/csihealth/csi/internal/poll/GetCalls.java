package io.github.csihealth.csi.internal.poll;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The per-volume calls of one poll. Each ends within the poll, so that no response arrives late.
 *
 * @param <V> what a call is about: a volume handle, or a volume at one of its paths
 */
public final class GetCalls<V> {

  /** How many calls of a poll may get no response, as a multiple of {@link Options#maxCalls}. */
  private static final long MAX_UNANSWERED = 4;

  /** Starts a call. Its result is empty if the response has no health. */
  public interface Sender<V> {
    ListenableFuture<Optional<VolumeHealth>> send(
        V volume, Map<String, String> secrets, Deadline deadline);
  }

  /** An RPC that returns the health of one volume. Its secrets are redacted from responses. */
  public record Rpc<V>(
      String name,
      Function<V, String> volumeId,
      Function<V, Map<String, String>> secrets,
      Sender<V> sender) {}

  private record Call<V>(
      V volume, Map<String, String> secrets, ListenableFuture<Optional<VolumeHealth>> response) {}

  /** The reports, and the volumes whose call returned UNIMPLEMENTED or NOT_FOUND. */
  public record Result<V>(
      Map<V, VolumeHealthReport> reports, Set<V> unimplemented, Set<V> notFound) {}

  private final Rpc<V> rpc;
  private final Options options;
  private final PollOrder<V> order;
  private final Problems problems;
  private final BiConsumer<V, VolumeHealthReport> onReport;

  private Deque<V> waiting = new ArrayDeque<>();
  private final Map<String, Call<V>> running = new LinkedHashMap<>();
  private final BlockingQueue<Call<V>> ended = new LinkedBlockingQueue<>();
  private final Map<V, VolumeHealthReport> reports = new HashMap<>();
  private final Set<V> unimplemented = new HashSet<>();
  private final Set<V> notFound = new HashSet<>();

  /**
   * The IDs of the volumes whose call got no response. The driver may still be working on those
   * calls.
   */
  private final Set<String> unanswered = new HashSet<>();

  private int unansweredInARow;
  private boolean isBusy;

  public GetCalls(
      Rpc<V> rpc,
      Options options,
      PollOrder<V> order,
      Problems problems,
      BiConsumer<V, VolumeHealthReport> onReport) {
    this.rpc = rpc;
    this.options = options;
    this.order = order;
    this.problems = problems;
    this.onReport = onReport;
  }

  /**
   * Calls the driver for each of these volumes, and blocks until all calls have ended.
   *
   * @param spread the time over which the calls are spread
   */
  public Result<V> get(Collection<V> volumes, Duration spread) {
    waiting = order.next(volumes);
    long pause = spread.toNanos() / Math.max(1, waiting.size());
    Deadline next = Deadline.after(0, NANOSECONDS);
    try {
      while (mayCall() || !running.isEmpty()) {
        Call<V> call =
            mayCall() ? ended.poll(next.timeRemaining(NANOSECONDS), NANOSECONDS) : ended.take();
        if (call == null) {
          next = next.offset(pause, NANOSECONDS);
          V volume = nextVolume().orElseThrow();
          waiting.remove(volume);
          start(volume);
        } else {
          running.remove(id(call.volume));
          end(call);
        }
      }
      reportSkipped(waiting, isBusy ? "the driver is busy" : "the driver does not respond");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      running.values().forEach(call -> waiting.addFirst(call.volume));
      reportSkipped(waiting, "the poll was interrupted");
    } finally {
      running.values().forEach(call -> call.response.cancel(true));
    }
    order.notReached(waiting);
    reportSkipped(order.skipped(), "its last calls failed");
    return new Result<>(reports, unimplemented, notFound);
  }

  private boolean mayCall() {
    return running.size() < options.maxCalls()
        && unansweredInARow < options.maxCalls()
        && unanswered.size() < MAX_UNANSWERED * options.maxCalls()
        && !isBusy
        && nextVolume().isPresent();
  }

  private void reportSkipped(Collection<V> volumes, String why) {
    volumes.forEach(volume -> problems.add("no report", why, id(volume)));
  }

  /**
   * Returns the first waiting volume for which the driver has no call in progress. CSI allows only
   * one concurrent call per volume, even if it is published at several paths.
   */
  private Optional<V> nextVolume() {
    for (V volume : waiting) {
      if (!running.containsKey(id(volume)) && !unanswered.contains(id(volume))) {
        return Optional.of(volume);
      }
    }
    return Optional.empty();
  }

  private String id(V volume) {
    return rpc.volumeId.apply(volume);
  }

  private void start(V volume) {
    Map<String, String> secrets;
    try {
      secrets = Map.copyOf(rpc.secrets.apply(volume));
    } catch (RuntimeException e) {
      problems.add("the secrets", e, id(volume));
      options.onFailure().accept(id(volume));
      return;
    }
    problems.hide(secrets);
    var response = rpc.sender.send(volume, secrets, options.deadline());
    var call = new Call<>(volume, secrets, response);
    running.put(id(volume), call);
    response.addListener(() -> ended.add(call), MoreExecutors.directExecutor());
  }

  private void end(Call<V> call) {
    Optional<VolumeHealth> answer;
    try {
      answer = Futures.getDone(call.response);
    } catch (ExecutionException e) {
      fail(call.volume, Status.fromThrowable(e));
      return;
    }
    unansweredInARow = 0;
    String fault = fault(id(call.volume), answer);
    if (fault == null) {
      order.succeeded(call.volume);
      VolumeHealth health = new RedactedHealth(call.secrets).of(answer.orElseThrow());
      VolumeHealthReport report = HealthMapping.toReport(health);
      reports.put(call.volume, report);
      onReport.accept(call.volume, report);
    } else {
      order.failed(call.volume);
      problems.add(rpc.name, fault, id(call.volume));
      options.onFailure().accept(id(call.volume));
    }
  }

  private static @Nullable String fault(String volume, Optional<VolumeHealth> answer) {
    if (answer.isEmpty()) {
      return "the response contains no health";
    }
    return answer.orElseThrow().getVolumeId().equals(volume)
        ? null
        : "the response names no volume or another one";
  }

  private void fail(V volume, Status status) {
    problems.add(rpc.name, status, id(volume));
    options.onFailure().accept(id(volume));
    Failure failure = Failure.of(status);
    if (failure == Failure.NO_ANSWER) {
      unanswered.add(id(volume));
      unansweredInARow++;
    } else {
      unansweredInARow = 0;
    }
    isBusy |= failure == Failure.BUSY;
    if (failure == Failure.NOT_FOUND) {
      notFound.add(volume);
    }
    if (failure == Failure.NOT_IMPLEMENTED) {
      unimplemented.add(volume); // No backoff: an unimplemented call puts no load on the backend.
    } else {
      order.failed(volume);
    }
  }
}
