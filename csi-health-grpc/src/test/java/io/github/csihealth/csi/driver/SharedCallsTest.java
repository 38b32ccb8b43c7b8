package io.github.csihealth.csi.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.internal.calls.SharedCalls.Completion;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.grpc.Context;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Equal requests share one call of a source. {@link HungSourceTest} covers calls that hang. */
@Timeout(600)
class SharedCallsTest {
  @AutoClose("shutdownNow")
  private final ExecutorService threads = Executors.newCachedThreadPool();

  @Test
  void aCallerThatCancelsDoesNotEndTheSharedCall() throws Exception {
    var contextOfSource = new CompletableFuture<Context>();
    var mayReturn = new CountDownLatch(1);
    var callsOfSource = new AtomicInteger();
    var calls =
        new SourceCalls<String>(
            "volumes",
            request -> {
              callsOfSource.incrementAndGet();
              contextOfSource.complete(Context.current());
              mayReturn.await();
              return Completion.of("healthy");
            },
            new SourceThreads(threads),
            Duration.ofDays(1));
    HealthRequest request = new HealthRequest("vol-1", "", "", Map.of());
    Context.CancellableContext firstCaller = Context.current().withCancellation();
    CompletableFuture<String> abandoned = firstCaller.call(() -> calls.call(request));
    Context sharedContext = contextOfSource.get();
    CompletableFuture<String> second = calls.call(request);

    firstCaller.cancel(/* cause= */ null);
    abandoned.cancel(/* mayInterruptIfRunning= */ true);
    assertThat(sharedContext.isCancelled()).isFalse();
    mayReturn.countDown();

    assertThat(second.get()).isEqualTo("healthy");
    assertThat(callsOfSource).hasValue(1);
  }
}
