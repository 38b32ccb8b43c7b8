package io.github.csihealth.reconcile.internal.queue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.base.Ascii;
import com.google.common.collect.Comparators;
import io.github.csihealth.model.KubernetesJson;
import io.github.csihealth.model.internal.json.ManagedFieldsOption;
import io.github.csihealth.reconcile.ApiAnswer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a response of the API server means, and what users can do about a failure.
 *
 * <p>A gateway or proxy can respond in the API server's place, with any status code. So the status
 * code alone never shows that an object exists, was written or is gone, or that a retry would fail:
 * the body must show it too.
 *
 * @param status the HTTP status code; 0 for a request that got {@linkplain #none no response}
 * @param body the response body; without a response, the text of the cause
 */
public record Response(int status, Map<String, List<String>> headers, String body) {
  private static final int NO_RESPONSE = 0;
  private static final int MAX_MESSAGE_LENGTH = 500;

  /** The status codes of a request that is invalid or forbidden, or whose object is missing. */
  private static final Set<Integer> REJECTIONS = Set.of(400, 403, 404, 405, 413, 415, 422);

  /** The status codes of timeouts, and of an unreachable API server. */
  private static final Set<Integer> OUTAGES = Set.of(NO_RESPONSE, 408, 502, 503, 504);

  /** The status codes with which mocks deny a request, even if they send no {@code Status}. */
  private static final Set<Integer> DENIALS_OF_MOCKS = Set.of(403, 429);

  /** The names that the API server or a proxy gives to a user without valid credentials. */
  private static final Pattern ANONYMOUS =
      Pattern.compile("\"system:(anonymous|unauthenticated)\"");

  private static final Pattern ADMISSION =
      Pattern.compile("admission webhook|failed calling webhook|AdmissionPolicy");
  private static final Pattern RBAC = Pattern.compile("cannot \\w+ resource");
  private static final ObjectMapper JSON =
      KubernetesJson.newMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private static final ObjectReader WITHOUT_MANAGED_FIELDS =
      ManagedFieldsOption.skippingReader(JSON);

  public static Response of(ApiAnswer answer) {
    return new Response(answer.status(), answer.headers(), answer.body());
  }

  /**
   * Sends a request by calling the sender on this thread. An exception counts as no response. After
   * an {@link InterruptedException}, the thread's interrupt status is restored.
   */
  public static Response send(Callable<ApiAnswer> sender) {
    try {
      return of(Objects.requireNonNull(sender.call(), "the sender returned null"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return none(e);
    } catch (Exception e) {
      return none(e);
    }
  }

  /** Returns a placeholder for a request that got no response because of this exception. */
  public static Response none(@Nullable Throwable cause) {
    return new Response(NO_RESPONSE, Map.of(), String.valueOf(cause));
  }

  /** Returns a placeholder for a request that got no response, with a description of the cause. */
  public static Response none(String cause) {
    return new Response(NO_RESPONSE, Map.of(), cause);
  }

  /** Whether this is a real response, as opposed to a placeholder from {@link #none}. */
  public boolean hasResponse() {
    return status != NO_RESPONSE;
  }

  /** Whether the status code is 2xx, whoever has sent it. */
  public boolean isSuccess() {
    return status / 100 == 2;
  }

  /** Returns the object or list that the API server sent; a missing node for any other response. */
  public JsonNode object() {
    return objectOrList(json());
  }

  /**
   * Returns the {@link #object} with empty {@code managedFields}, which is cheaper to parse. Do not
   * use it for an object that is written back or passed to a user.
   */
  public JsonNode objectWithoutManagedFields() {
    try {
      return objectOrList(WITHOUT_MANAGED_FIELDS.readTree(body));
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }

  /**
   * Returns the single object that the API server sent; a missing node for any other response.
   *
   * @param neededField the field that the caller reads. An object with this field is accepted even
   *     without metadata, which a mock server may omit
   */
  public JsonNode objectWith(String neededField) {
    JsonNode json = json();
    boolean hasContent = json.path("metadata").isObject() || json.path(neededField).isObject();
    return hasContent ? unlessError(json) : MissingNode.getInstance();
  }

  private JsonNode objectOrList(JsonNode json) {
    boolean hasContent = json.has("metadata") || json.has("items");
    return hasContent ? unlessError(json) : MissingNode.getInstance();
  }

  private JsonNode unlessError(JsonNode json) {
    return isSuccess() && !isStatus(json) ? json : MissingNode.getInstance();
  }

  private static boolean isStatus(JsonNode json) {
    return json.path("kind").asText().equals("Status");
  }

  /**
   * Whether the API server has accepted a write. For a deletion or an eviction, it may send a
   * {@code Status} instead of the object.
   */
  public boolean isAccepted() {
    JsonNode json = json();
    return isSuccess() && json.has("metadata") && !json.path("status").asText().equals("Failure");
  }

  /**
   * Whether the API server says that an object with this name does not exist. The body must name
   * the object, which a 404 from a gateway does not.
   */
  public boolean isNotFound(String name) {
    return status == 404 && json().at("/details/name").asText().equals(name);
  }

  /** Like {@link #isNotFound(String)}, but the body must also name the resource, such as "pods". */
  public boolean isNotFound(String resource, String name) {
    return isNotFound(name) && json().at("/details/kind").asText().equals(resource);
  }

  /** Whether the body is HTML, which only a gateway or proxy sends. */
  public boolean isWebPage() {
    return isHtml(body);
  }

  /** Whether a body, or the message that was taken from it, is HTML. */
  public static boolean isHtml(String text) {
    return text.stripLeading().startsWith("<");
  }

  /**
   * Whether the body is the {@code Status} in which the API server explains an error. Only its
   * {@code kind} shows that, because the JSON of gateways has fields such as {@code message} too.
   */
  public boolean hasStatusObject() {
    return isStatus(json());
  }

  /** Whether the status code is that of a rejected request, whoever has sent it. */
  public boolean isRejection() {
    return REJECTIONS.contains(status);
  }

  /**
   * Whether the API server itself has rejected this request, so that a retry will fail too until
   * something changes. Only such a verdict justifies giving up, or waiting longer than the backoff.
   */
  public boolean isVerdict() {
    return isRejection() && hasStatusObject() && !isUnauthenticated();
  }

  private boolean isUnauthenticated() {
    return isUnauthenticated(status, message());
  }

  /**
   * Whether an error means that the API server did not accept the credentials. That is so for a
   * 401, and for a 403 after the server treated the request as anonymous.
   */
  public static boolean isUnauthenticated(int status, String message) {
    return status == 401 || (status == 403 && ANONYMOUS.matcher(message).find());
  }

  /**
   * Whether the failure says nothing about the request: the API server is unreachable or
   * overloaded, the credentials have expired, or a gateway has responded. A 500 with a {@code
   * Status} is not of this kind, because the API server sends it for a failing webhook, and for the
   * eviction of a pod with two budgets.
   */
  public boolean isOutage() {
    // A 429 in plain text is from API Priority and Fairness. A Status may be an eviction that a
    // PodDisruptionBudget blocks, which is no outage.
    boolean isThrottled = status == 429 && !retryAfter().isZero() && !hasStatusObject();
    if (OUTAGES.contains(status) || isThrottled || isUnauthenticated() || isWebPage()) {
      return true;
    }
    return !hasStatusObject() && !DENIALS_OF_MOCKS.contains(status);
  }

  /**
   * Whether one of the {@code details.causes} of a rejection has this value.
   *
   * @param key the property of a cause to compare: "field" or "reason"
   */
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
    if (!hasResponse()) {
      return "no response from the API server: " + body;
    }
    String message = message();
    return "the API server returned %s: %s%s"
        .formatted(
            status,
            Ascii.truncate(message, MAX_MESSAGE_LENGTH, "..."),
            advice(message, permission));
  }

  private String message() {
    return json().path("message").asText(body);
  }

  /**
   * Returns advice to append to an error. The message determines it, because admission, quotas and
   * RBAC share status codes.
   */
  private String advice(String message, String permission) {
    if (isWebPage()) {
      return "; that page is from a gateway or proxy";
    } else if (status / 100 == 3) {
      return "; that is a redirect, so check the client's server URL";
    } else if (ADMISSION.matcher(message).find()) {
      return "; ask the owner of that admission webhook or policy to let the request pass";
    } else if (isUnauthenticated()) {
      return "; check the credentials";
    } else if (isNamespaceTerminating()) {
      return "; this ends when the namespace is gone";
    } else if (message.contains("exceeded quota")) {
      return "; raise that ResourceQuota";
    } else if (isNamespaceMissing()) {
      return "; the namespace does not exist";
    } else if (mayBeFromGateway(message)) {
      return "; that response has no Status, so it may be from a gateway or proxy";
    } else if (status == 415) {
      return "; send the request with its contentType()";
    }
    return status == 403 && mayBeRbacDenial(message) ? "; allow " + permission : "";
  }

  /** Whether a 4xx lacks what the API server sends with it. A 429 can be plain text. */
  private boolean mayBeFromGateway(String message) {
    boolean isFromApiServer = hasStatusObject() || RBAC.matcher(message).find();
    return status / 100 == 4 && status != 429 && !isFromApiServer;
  }

  /**
   * Whether the message of a 403 may mean a missing permission. Admission plugins write "is
   * forbidden: " and their own reason. Any other wording counts as RBAC, the most likely cause.
   */
  private static boolean mayBeRbacDenial(String message) {
    return RBAC.matcher(message).find() || !message.contains("is forbidden: ");
  }

  /**
   * The delay in the Retry-After header; zero if there is none. Only with the API server's {@code
   * Status} can it exceed the longest backoff.
   */
  public Duration retryAfter() {
    Duration delay = new ApiAnswer(status, headers, body).retryAfter();
    return hasStatusObject() ? delay : Comparators.min(delay, Retry.LONGEST_BACKOFF);
  }

  /** Parses the body; a missing node if it is not JSON. */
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
