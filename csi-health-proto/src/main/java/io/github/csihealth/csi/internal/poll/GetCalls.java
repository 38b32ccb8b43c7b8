package io.github.csihealth.csi.internal.poll;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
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
 * <p>When the {@link Brake} engages, either the backend is down, or only the volumes that were just
 * called. A probe tells these apart: it calls a volume that has worked. If that call is answered,
 * the poll continues. Volumes that timed out or were throttled before get no such second chance, or
 * each poll would wait for all their timeouts.
 *
 * @param <V> what a call is about: a volume handle, or a volume at one of its paths
 */
public final class GetCalls<V> {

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
      int number,
      V volume,
      Map<String, String> secrets,
      ListenableFuture<Optional<VolumeHealth>> response) {}

  /** The reports, and the volumes whose call returned UNIMPLEMENTED or NOT_FOUND. */
  public record Result<V>(
      Map<V, VolumeHealthReport> reports, Set<V> unimplemented, Set<V> notFound) {}

  private final Rpc<V> rpc;
  private final Options options;
  private final PollOrder<V> order;
  private final Problems problems;
  private final BiConsumer<V, VolumeHealthReport> onReport;
  private final Brake brake;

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

  /** The volumes whose call failed, by the number of the call. */
  private final Map<Integer, V> failed = new LinkedHashMap<>();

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
    this.brake = new Brake(options.maxCalls());
  }

  /**
   * Calls the driver for each of these volumes, and blocks until all calls have ended.
   *
   * @param spread the time over which the calls are spread
   */
  public Result<V> get(Collection<V> volumes, Duration spread) {
    CallQueue<V> waiting = order.next(volumes);
    Duration pause = spread.dividedBy(Math.max(1, waiting.size()));
    var notReached = new ArrayList<V>();
    try {
      do {
        callUntilBraked(waiting, pause);
      } while (brake.isEngaged() && !waiting.hasOnlyOverloaded() && probe());
      notReached.addAll(skip(waiting.toList()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      running.values().forEach(call -> notReached.add(call.volume));
      notReached.addAll(waiting.toList());
      reportSkipped(notReached, "the poll was interrupted");
    } finally {
      running.values().forEach(call -> call.response.cancel(true));
    }
    order.notReached(notReached);
    reportSkipped(order.skipped(), "its last calls failed");
    return new Result<>(reports, unimplemented, notFound);
  }

  /** Returns when no call is running, and none may start. */
  private void callUntilBraked(CallQueue<V> waiting, Duration pause) throws InterruptedException {
    Deadline next = Deadline.after(0, NANOSECONDS);
    while (mayCall(waiting) || !running.isEmpty()) {
      Call<V> call =
          mayCall(waiting)
              ? ended.poll(next.timeRemaining(NANOSECONDS), NANOSECONDS)
              : ended.take();
      if (call == null) {
        next = next.offset(pause.toNanos(), NANOSECONDS);
        start(take(waiting));
      } else {
        running.remove(id(call.volume));
        end(call);
      }
    }
  }

  private boolean mayCall(CallQueue<V> waiting) {
    return running.size() < options.maxCalls() && !brake.isEngaged() && waiting.has(this::isFree);
  }

  /** CSI allows only one concurrent call per volume, even if it is published at several paths. */
  private boolean isFree(V volume) {
    return !running.containsKey(id(volume)) && !unanswered.contains(id(volume));
  }

  /** Where no probe is likely to release the brake, it looks for a working volume at random. */
  private V take(CallQueue<V> waiting) {
    if (brake.isSuspicious() && (reports.isEmpty() || waiting.hasOnlyOverloaded())) {
      return waiting.takeSample(this::isFree);
    }
    return waiting.takeFirst(this::isFree);
  }

  /** Returns whether the backend still answers for a volume that has worked. It reports nothing. */
  private boolean probe() throws InterruptedException {
    Optional<V> volume = order.lastWorking().filter(this::isFree);
    if (volume.isEmpty()) {
      return false;
    }
    Call<V> call;
    try {
      call = send(volume.get(), Map.copyOf(rpc.secrets.apply(volume.get())));
    } catch (RuntimeException e) {
      return false; // The volume's own call reports this problem.
    }
    try {
      if (fault(id(call.volume), call.response.get()) != null) {
        return false;
      }
      brake.answered(call.number);
      return true;
    } catch (ExecutionException e) {
      return false;
    } finally {
      call.response.cancel(true);
    }
  }

  /** Skips the volumes that are left, and returns those with which the next poll begins. */
  private List<V> skip(List<V> left) {
    if (!brake.isEngaged() || left.isEmpty()) {
      // These are other paths of volumes whose call got no response.
      reportSkipped(left, "the driver does not respond");
      return left;
    }
    reportSkipped(left, "too many calls have failed");
    if (isRpcUnimplemented()) {
      unimplemented.addAll(left);
    }
    Collection<V> victims = excuseLastFailures();
    // If the outage began in this poll, its victims go first. Otherwise the calls rotate.
    if (reports.isEmpty()) {
      return ImmutableList.copyOf(Iterables.concat(left, victims));
    }
    return ImmutableList.copyOf(Iterables.concat(victims, left));
  }

  /** Whether every call returned UNIMPLEMENTED, so that the remaining ones would too. */
  private boolean isRpcUnimplemented() {
    return reports.isEmpty() && unimplemented.size() == failed.size();
  }

  /** Returns the volumes that failed after the last answer, for which the outage is to blame. */
  private Collection<V> excuseLastFailures() {
    Collection<V> volumes = Maps.filterKeys(failed, call -> !brake.isRefunded(call)).values();
    volumes.forEach(order::excuse);
    return volumes;
  }

  private void reportSkipped(Collection<V> volumes, String why) {
    volumes.forEach(volume -> problems.add("no report", why, id(volume)));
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
    Call<V> call = send(volume, secrets);
    running.put(id(volume), call);
    call.response.addListener(() -> ended.add(call), MoreExecutors.directExecutor());
  }

  private Call<V> send(V volume, Map<String, String> secrets) {
    problems.hide(secrets);
    var response = rpc.sender.send(volume, secrets, options.deadline());
    return new Call<>(brake.start(), volume, secrets, response);
  }

  private void end(Call<V> call) {
    Optional<VolumeHealth> answer;
    try {
      answer = Futures.getDone(call.response);
    } catch (ExecutionException e) {
      Status status = Status.fromThrowable(e);
      problems.add(rpc.name, status, id(call.volume));
      fail(call, Failure.of(status));
      return;
    }
    String fault = fault(id(call.volume), answer);
    if (fault == null) {
      brake.answered(call.number);
      order.succeeded(call.volume);
      VolumeHealth health = new RedactedHealth(call.secrets).of(answer.orElseThrow());
      VolumeHealthReport report = HealthMapping.toReport(health);
      reports.put(call.volume, report);
      onReport.accept(call.volume, report);
    } else {
      problems.add(rpc.name, fault, id(call.volume));
      fail(call, Failure.OTHER);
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

  private void fail(Call<V> call, Failure failure) {
    V volume = call.volume;
    failed.put(call.number, volume);
    options.onFailure().accept(id(volume));
    if (failure.isOverload()) {
      brake.overloaded(call.number);
    }
    if (failure == Failure.NO_ANSWER) {
      unanswered.add(id(volume));
    }
    if (failure == Failure.NOT_FOUND) {
      brake.answered(call.number);
      notFound.add(volume);
    }
    if (failure == Failure.NOT_IMPLEMENTED) {
      unimplemented.add(volume); // No backoff: an unimplemented call puts no load on the backend.
    } else {
      order.failed(volume, failure.isOverload());
    }
  }
}
