package io.github.csihealth.examples.monitor.kubernetes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.fabric8.kubernetes.client.http.AsyncBody;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.http.Interceptor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Lets no watch last for long, since nothing tells that its connection is dead: a load balancer may
 * have dropped it without a word. fabric8 then opens the next one, which goes on where the last one
 * ended.
 *
 * @param limit after which the API server is to end a watch. If it does not, we do a little later
 */
record Watches(Duration limit) implements Interceptor {

  private static final long LONGEST_START = 30_000;

  private static boolean isWatch(HttpRequest request) {
    return String.valueOf(request.uri().getQuery()).contains("watch=true");
  }

  @Override
  public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
    if (isWatch(request) && builder instanceof HttpRequest.Builder http) {
      String uri = request.uri().toString();
      http.uri(
          uri.replaceFirst(
              "timeoutSeconds=\\d+", "timeoutSeconds=" + Math.max(1, limit.toSeconds())));
      http.timeout(Math.min(end(), LONGEST_START), MILLISECONDS); // Until the answer begins.
    }
  }

  /** fabric8 reads each part by itself, and wrongly if it is not ASCII. */
  @Override
  public AsyncBody.Consumer<List<ByteBuffer>> consumer(
      AsyncBody.Consumer<List<ByteBuffer>> consumer, HttpRequest request) {
    if (!isWatch(request)) {
      return consumer;
    }
    var ascii = new AsciiJson();
    return (parts, body) -> consumer.consume(parts.stream().map(ascii::of).toList(), body);
  }

  private long end() {
    return limit.toMillis() * 5 / 4;
  }

  @Override
  public void after(
      HttpRequest request,
      HttpResponse<?> response,
      AsyncBody.Consumer<List<ByteBuffer>> consumer) {
    if (isWatch(request) && response.isSuccessful() && response.body() instanceof AsyncBody body) {
      CompletableFuture.delayedExecutor(end(), MILLISECONDS).execute(body::cancel);
      try {
        consumer.consume(List.of(), body); // For fabric8, a watch begins with the first bytes.
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
