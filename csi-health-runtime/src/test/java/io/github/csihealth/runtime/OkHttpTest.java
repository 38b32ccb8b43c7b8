package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.InputStream;
import java.time.Duration;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Response;
import okhttp3.ResponseBody;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OkHttpTest {

  /** The watch of a pinged stream may be silent for minutes, so a wrong flag hides a dead one. */
  @ParameterizedTest
  @CsvSource({
    // protocol, pingSeconds, isPinged
    "HTTP_2, 10, true",
    "HTTP_2, 0, false",
    "HTTP_1_1, 10, false"
  })
  void onlyHttp2WithPingsCountsAsPinged(Protocol protocol, int pingSeconds, boolean isPinged)
      throws Exception {
    OkHttpClient client =
        new OkHttpClient.Builder()
            .pingInterval(Duration.ofSeconds(pingSeconds))
            .addInterceptor(chain ->
                new Response.Builder()
                    .request(chain.request())
                    .protocol(protocol)
                    .code(200)
                    .message("OK")
                    .body(ResponseBody.create("", null))
                    .build())
            .build();

    var response = OkHttp.api(client, "http://127.0.0.1", NEVER, NEVER).stream("/");

    try (InputStream body = response.body()) {
      assertThat(body).isEmpty();
      assertThat(response.isPinged()).isEqualTo(isPinged);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET", "POST", "PUT", "PATCH", "DELETE"})
  void anyRequestMayLackABody(String method) throws Exception {
    try (var server = InMemoryApiServer.start()) {
      var response = Clients.plain(server.url()).send(method, "/api/v1/nodes/none", "", "");

      assertThat(response.status()).as("the server has responded").isBetween(400, 499);
    }
  }
}
