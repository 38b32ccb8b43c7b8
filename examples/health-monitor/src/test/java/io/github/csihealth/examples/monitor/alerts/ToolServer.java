package io.github.csihealth.examples.monitor.alerts;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** A Prometheus or an Alertmanager that runs in a folder with its {@code config.yaml}. */
public final class ToolServer implements AutoCloseable {
  private final HttpClient http = HttpClient.newHttpClient();
  private final String address = "127.0.0.1:" + Ports.free();
  private final Process process;

  public ToolServer(String tool, Path folder, String... flags) throws IOException {
    var command =
        new ArrayList<>(
            List.of(
                Path.of(System.getenv(KubeApiServer.ASSETS), tool).toString(),
                "--config.file=config.yaml",
                "--web.listen-address=" + address));
    command.addAll(List.of(flags));
    process =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    eventually(tool + " is ready", this::isReady);
  }

  /** Scales the durations in rules, configuration or flags, so that time passes faster. */
  static String withMinuteOf(Duration minute, String text) {
    Map<String, Integer> seconds = Map.of("s", 1, "m", 60, "h", 3600, "d", 86_400);
    return Pattern.compile("\\b(\\d+)([smhd])\\b")
        .matcher(text)
        .replaceAll(time ->
            Long.parseLong(time.group(1)) * seconds.get(time.group(2)) * minute.toMillis() / 60
                + "ms");
  }

  String address() {
    return address;
  }

  private boolean isReady() {
    try {
      return send("GET", "/-/ready", "").statusCode() == 200;
    } catch (UncheckedIOException e) {
      return false;
    }
  }

  /** Returns the result of a PromQL query. */
  public JsonNode query(String query) {
    return get("/api/v1/query?query=" + URLEncoder.encode(query, UTF_8)).at("/data/result");
  }

  public JsonNode get(String path) {
    try {
      return new JsonMapper().readTree(send("GET", path, "").body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  HttpResponse<String> send(String method, String path, String json) {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + address + path))
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(json));
    try {
      return http.send(request.build(), BodyHandlers.ofString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    process.destroy();
    process.onExit().join();
  }
}
