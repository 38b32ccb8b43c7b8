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
 * The scripted responses of one RPC of a fake driver, and the requests that it has received. A call
 * uses the oldest matching one-time rule, or else the newest matching permanent rule, or else the
 * default response.
 */
final class Script<Q, R> {

  private record Rule<Q>(Predicate<? super Q> requests, BiConsumer<Q, Reply> reaction) {}

  private final MethodDescriptor<Q, R> method;
  private BiConsumer<Q, Reply> normal =
      (request, reply) -> reply.fail(Status.UNIMPLEMENTED.asException());
  private final Deque<Rule<Q>> next = new ArrayDeque<>();
  private final Deque<Rule<Q>> standing = new ArrayDeque<>();
  private final Queue<Q> requests = EvictingQueue.create(FakeDriver.KEPT_CALLS);
  private Duration delay = Duration.ZERO;
  private int calls;

  Script(MethodDescriptor<Q, R> method) {
    this.method = method;
  }

  /** Sets the default response. Without one, the RPC fails with UNIMPLEMENTED. */
  synchronized void normally(Function<Q, R> answer) {
    normal = answer(answer);
  }

  /** Returns a reaction that sends the function's result, or fails the RPC if it throws. */
  BiConsumer<Q, Reply> answer(Function<Q, R> function) {
    return (request, reply) -> {
      R answer;
      try {
        answer = function.apply(request);
      } catch (StatusRuntimeException e) {
        reply.fail(e);
        return;
      } catch (RuntimeException | AssertionError e) {
        // Omit the message, because it may contain the request with its secrets.
        String description = "the scripted response threw " + e.getClass().getName();
        reply.fail(Status.INTERNAL.withDescription(description).withCause(e).asException());
        return;
      }
      reply.send(method.streamResponse(answer));
    };
  }

  void play(Q request, Reply reply) {
    BiConsumer<Q, Reply> reaction;
    Duration wait;
    synchronized (this) {
      calls++;
      requests.add(request);
      reaction = reactionTo(request);
      wait = delay;
    }
    Executor executor =
        wait.isZero()
            ? Runnable::run
            : CompletableFuture.delayedExecutor(NANOSECONDS.convert(wait), NANOSECONDS);
    executor.execute(() -> reaction.accept(request, reply));
  }

  private BiConsumer<Q, Reply> reactionTo(Q request) {
    for (Iterator<Rule<Q>> rules = next.iterator(); rules.hasNext(); ) {
      Rule<Q> rule = rules.next();
      if (rule.requests.test(request)) {
        rules.remove();
        return rule.reaction;
      }
    }
    for (Rule<Q> rule : standing) {
      if (rule.requests.test(request)) {
        return rule.reaction;
      }
    }
    return normal;
  }

  synchronized void next(Predicate<? super Q> requests, BiConsumer<Q, Reply> reaction) {
    next.addLast(new Rule<>(requests, reaction));
  }

  synchronized void always(Predicate<? super Q> requests, BiConsumer<Q, Reply> reaction) {
    standing.addFirst(new Rule<>(requests, reaction));
  }

  synchronized void delay(Duration delay) {
    this.delay = delay;
  }

  synchronized void recover() {
    next.clear();
    standing.clear();
    delay = Duration.ZERO;
  }

  synchronized int calls() {
    return calls;
  }

  synchronized List<Q> requests() {
    return List.copyOf(requests);
  }
}
