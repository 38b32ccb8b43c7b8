package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** Plain HTTP requests to a server, for tests. */
public final class Rest {
  public static final String MERGE = "application/merge-patch+json";
  public static final String STRATEGIC = "application/strategic-merge-patch+json";
  public static final String JSON_PATCH = "application/json-patch+json";
  public static final String APPLY = "application/apply-patch+yaml";
  public static final String CLAIMS = "/api/v1/namespaces/shop/persistentvolumeclaims";

  private static final ObjectMapper MAPPER = new ObjectMapper();

  /** Guards against a hung request in a test whose own timeout is hours. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private final HttpClient client;
  private final String url;
  private final String token;

  public Rest(InMemoryApiServer server) {
    this(HttpClient.newHttpClient(), server.url(), "");
  }

  /** Sends the token with each request. */
  public Rest(HttpClient client, String url, String token) {
    this.client = client;
    this.url = url;
    this.token = token;
  }

  public record Answer(int code, HttpHeaders headers, String text) {

    public JsonNode json() {
      return Rest.json(text);
    }

    public String resourceVersion() {
      return json().at("/metadata/resourceVersion").asText();
    }

    /** The causes of a refusal, each as {@code reason field}. */
    public List<String> causes() {
      List<String> out = new ArrayList<>();
      json()
          .at("/details/causes")
          .forEach(c -> out.add(c.path("reason").asText() + " " + c.path("field").asText()));
      return out;
    }

    /** The {@link #causes}, sorted and without duplicates. */
    public List<String> distinctCauses() {
      return causes().stream().distinct().sorted().toList();
    }
  }

  public Answer get(String path) {
    return send("GET", path, "", "");
  }

  public Answer post(String path, String body) {
    return send("POST", path, "application/json", body);
  }

  public Answer put(String path, String body) {
    return send("PUT", path, "application/json", body);
  }

  public Answer delete(String path) {
    return send("DELETE", path, "", "");
  }

  public Answer patch(String path, String contentType, String body) {
    return send("PATCH", path, contentType, body);
  }

  public Answer send(String method, String path, String contentType, String body) {
    try {
      return trySend(method, path, contentType, body);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Like {@link #send}, but a broken connection throws the checked exception. */
  public Answer trySend(String method, String path, String contentType, String body)
      throws IOException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + path))
            .header("Authorization", "Bearer " + token)
            .timeout(TIMEOUT)
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (!contentType.isEmpty()) {
      request.header("Content-Type", contentType);
    }
    try {
      HttpResponse<String> response =
          client.send(request.build(), HttpResponse.BodyHandlers.ofString());
      return new Answer(response.statusCode(), response.headers(), response.body());
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Opens a watch; reading its lines waits for them. */
  public Watch watch(String pathAndQuery) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + pathAndQuery))
            .header("Authorization", "Bearer " + token)
            .build();
    try {
      HttpResponse<Stream<String>> response =
          client.send(request, HttpResponse.BodyHandlers.ofLines());
      return new Watch(response.statusCode(), response.body().iterator(), response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  public record Watch(int code, Iterator<String> lines, Stream<String> body) {

    /** Closes the connection. */
    public void cancel() {
      body.close();
    }

    public JsonNode next() {
      if (isEnded()) {
        throw new NoSuchElementException("the watch has ended");
      }
      return Rest.json(lines.next());
    }

    /** The next event as {@code type name}. */
    String nextEvent() {
      JsonNode event = next();
      return event.path("type").asText() + " " + event.at("/object/metadata/name").asText();
    }

    /** Waits for the next event or the end. */
    boolean isEnded() {
      var hasNext = new AtomicBoolean();
      eventuallyReturns("the watch sends an event or ends", () -> hasNext.set(lines.hasNext()));
      return !hasNext.get();
    }
  }

  public static JsonNode json(String text) {
    try {
      return MAPPER.readTree(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
