package io.github.csihealth.testkit.driver;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.collect.EvictingQueue;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The stubs of one RPC of a fake driver, and the requests that it has received. A call uses the
 * oldest matching one-time stub, or else the newest matching permanent stub, or else the default.
 *
 * <p>The test thread adds stubs while gRPC threads handle calls. The lock of this object guards all
 * fields, but is not held while a reaction runs.
 */
final class Script<Q, R> {

  /** A reaction to the requests that match a predicate. It responds, fails the call, or hangs. */
  private record Stub<Q>(Predicate<? super Q> matcher, BiConsumer<Q, Reply> reaction) {}

  private final MethodDescriptor<Q, R> method;
  private BiConsumer<Q, Reply> defaultReaction =
      (request, reply) -> reply.fail(Status.UNIMPLEMENTED.asException());
  private final Deque<Stub<Q>> oneTimeStubs = new ArrayDeque<>();
  private final Deque<Stub<Q>> permanentStubs = new ArrayDeque<>();
  private final Queue<Q> recentRequests = EvictingQueue.create(FakeDriver.KEPT_CALLS);
  private Duration delay = Duration.ZERO;
  private int callCount;

  Script(MethodDescriptor<Q, R> method) {
    this.method = method;
  }

  /** Sets the default response. Without one, the RPC fails with UNIMPLEMENTED. */
  synchronized void setDefaultResponse(Function<Q, R> function) {
    defaultReaction = respondingWith(function);
  }

  /** Returns a reaction that sends the function's result, or fails the RPC if it throws. */
  BiConsumer<Q, Reply> respondingWith(Function<Q, R> function) {
    return (request, reply) -> {
      R response;
      try {
        response = function.apply(request);
      } catch (StatusRuntimeException e) {
        reply.fail(e);
        return;
      } catch (RuntimeException | AssertionError e) {
        // Omit the message, because it may contain the request with its secrets.
        String description = "the scripted response threw " + e.getClass().getName();
        reply.fail(Status.INTERNAL.withDescription(description).withCause(e).asException());
        return;
      }
      reply.send(method.streamResponse(response));
    };
  }

  /** Records a call and reacts to it: on this thread, or on another thread if there is a delay. */
  void handle(Q request, Reply reply) {
    BiConsumer<Q, Reply> reaction;
    Duration currentDelay;
    synchronized (this) {
      callCount++;
      recentRequests.add(request);
      reaction = takeReactionFor(request);
      currentDelay = delay;
    }
    Executor executor =
        currentDelay.isZero()
            ? Runnable::run
            : CompletableFuture.delayedExecutor(NANOSECONDS.convert(currentDelay), NANOSECONDS);
    executor.execute(() -> reaction.accept(request, reply));
  }

  /** Returns the reaction to a request. If it is that of a one-time stub, removes the stub. */
  private BiConsumer<Q, Reply> takeReactionFor(Q request) {
    for (Iterator<Stub<Q>> stubs = oneTimeStubs.iterator(); stubs.hasNext(); ) {
      Stub<Q> stub = stubs.next();
      if (stub.matcher().test(request)) {
        stubs.remove();
        return stub.reaction();
      }
    }
    for (Stub<Q> stub : permanentStubs) {
      if (stub.matcher().test(request)) {
        return stub.reaction();
      }
    }
    return defaultReaction;
  }

  synchronized void addOneTimeStub(Predicate<? super Q> matcher, BiConsumer<Q, Reply> reaction) {
    oneTimeStubs.addLast(new Stub<>(matcher, reaction));
  }

  synchronized void addPermanentStub(Predicate<? super Q> matcher, BiConsumer<Q, Reply> reaction) {
    permanentStubs.addFirst(new Stub<>(matcher, reaction));
  }

  synchronized void setDelay(Duration delay) {
    this.delay = delay;
  }

  synchronized void removeStubsAndDelay() {
    oneTimeStubs.clear();
    permanentStubs.clear();
    delay = Duration.ZERO;
  }

  synchronized int callCount() {
    return callCount;
  }

  synchronized List<Q> requests() {
    return List.copyOf(recentRequests);
  }
}
