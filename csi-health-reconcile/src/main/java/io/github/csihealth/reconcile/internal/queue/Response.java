package io.github.csihealth.reconcile.internal.queue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.base.Ascii;
import io.github.csihealth.model.KubernetesJson;
import io.github.csihealth.reconcile.ApiAnswer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** What a response of the API server means, and what users can do about a failure. */
public record Response(int status, Map<String, List<String>> headers, String body) {
  private static final int NO_RESPONSE = 0;
  private static final int MAX_MESSAGE_LENGTH = 500;
  private static final Set<Integer> REJECTIONS = Set.of(400, 403, 404, 405, 413, 415, 422);
  private static final Pattern ADMISSION =
      Pattern.compile("admission webhook|failed calling webhook|AdmissionPolicy");
  private static final Pattern RBAC = Pattern.compile("cannot \\w+ resource");
  private static final ObjectMapper JSON =
      KubernetesJson.newMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  public static Response of(ApiAnswer answer) {
    return new Response(answer.status(), answer.headers(), answer.body());
  }

  /** Runs the caller's sender on the caller's thread, and respects its interrupt status. */
  public static Response from(Callable<ApiAnswer> sender) {
    try {
      return of(Objects.requireNonNull(sender.call(), "the sender returned null"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return none(e);
    } catch (Exception e) {
      return none(e);
    }
  }

  /** Returns a placeholder for a request that got no response. */
  public static Response none(@Nullable Object cause) {
    return new Response(NO_RESPONSE, Map.of(), String.valueOf(cause));
  }

  public boolean isSuccess() {
    return status / 100 == 2;
  }

  /** Whether the request was not applied, and a retry will fail too until something changes. */
  public boolean isRejection() {
    return REJECTIONS.contains(status);
  }

  /** Whether one of the causes of a rejection has this {@code field} or {@code reason}. */
  public boolean hasCause(String key, String value) {
    return json().at("/details/causes").findValuesAsText(key).contains(value);
  }

  /** Whether an object cannot be created because its namespace is Terminating or gone. */
  public boolean isNamespaceDeleted() {
    return isNamespaceTerminating() || isNamespaceMissing();
  }

  private boolean isNamespaceTerminating() {
    return body.contains("because it is being terminated");
  }

  private boolean isNamespaceMissing() {
    return status == 404 && json().at("/details/kind").asText().equals("namespaces");
  }

  /** Describes the failure of a request that needs this permission. */
  public String problem(String permission) {
    if (status == NO_RESPONSE) {
      return "no response from the API server: " + body;
    }
    String message = json().path("message").asText(body);
    return "the API server returned %d: %s%s"
        .formatted(
            status,
            Ascii.truncate(message, MAX_MESSAGE_LENGTH, "..."),
            advice(message, permission));
  }

  /**
   * Returns advice to append to an error. The message determines it, because admission, quotas and
   * RBAC share status codes.
   */
  private String advice(String message, String permission) {
    if (ADMISSION.matcher(message).find()) {
      return "; ask the owner of that admission webhook or policy to let the request pass";
    } else if (status == 401 || message.contains("\"system:anonymous\"")) {
      return "; check the credentials";
    } else if (isNamespaceTerminating()) {
      return "; this ends when the namespace is gone";
    } else if (message.contains("exceeded quota")) {
      return "; raise that ResourceQuota";
    } else if (isNamespaceMissing()) {
      return "; the namespace does not exist";
    } else if (status == 415) {
      return "; send the request with its contentType()";
    }
    boolean isRbac = RBAC.matcher(message).find() || !message.contains("is forbidden: ");
    return status == 403 && isRbac ? "; allow " + permission : "";
  }

  public Duration retryAfter() {
    return new ApiAnswer(status, headers, body).retryDelay();
  }

  public JsonNode json() {
    return parse(body);
  }

  /** Parses JSON, and returns a missing node if the text is not valid. */
  public static JsonNode parse(String body) {
    try {
      return JSON.readTree(body);
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }
}
