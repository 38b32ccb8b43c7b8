package io.github.csihealth.examples.monitor.node.lease;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Stopwatch;
import com.google.common.collect.Comparators;
import com.google.common.primitives.Ints;
import io.github.csihealth.examples.monitor.base.JsonFields;
import io.github.csihealth.examples.monitor.base.LogThrottle;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.examples.monitor.kubernetes.ApiResponses;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps the {@link NodeReport} in a Lease: after a round that changed it, and once a minute.
 *
 * <p>During an update with {@code maxSurge}, a node has two agents. The one that started later has
 * the Lease, so each write but the first requires that nobody else has written since.
 */
public final class ReportPublisher {

  private static final Logger LOG = Loggers.forNodeAgent(ReportPublisher.class);

  /**
   * The renewal interval: just under two default rounds. The kubelet renews its own Lease six times
   * as often.
   */
  private static final Duration RENEWAL = Duration.ofSeconds(55);

  private static final Duration MIN_VALIDITY = Duration.ofMinutes(3);
  private static final Duration AFTER_REJECTION = Duration.ofMinutes(2);
  private static final DateTimeFormatter MICRO_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /**
   * The namespace and owner of the Lease.
   *
   * @param podName the name of the agent's pod, which owns the Lease so that both are deleted
   *     together; may be empty
   */
  public record Place(String namespace, String podName, String podUid) {}

  private final KubernetesApi api;
  private final Place place;
  private final String node;
  private final Duration validity;
  private final LogThrottle reminder = new LogThrottle(Duration.ofHours(1));
  private final Stopwatch sinceAttempt = Stopwatch.createUnstarted();
  private @Nullable NodeReport published;
  private final Instant started = Instant.now().truncatedTo(ChronoUnit.MICROS);

  /** The {@code resourceVersion} after this agent's last write; empty before the first. */
  private String version = "";

  private boolean isRejected;
  private boolean mayChangeOwner = true;

  public ReportPublisher(KubernetesApi api, Place place, String node, Duration interval) {
    this.api = api;
    this.place = place;
    this.node = node;
    validity = Comparators.max(MIN_VALIDITY, interval.multipliedBy(3));
  }

  public void publish(NodeReport report) throws InterruptedException {
    Duration pause =
        isRejected ? AFTER_REJECTION : report.equals(published) ? RENEWAL : Duration.ZERO;
    if (sinceAttempt.isRunning() && sinceAttempt.elapsed().compareTo(pause) < 0) {
      return;
    }
    sinceAttempt.reset().start();
    try {
      write(report);
      published = report;
      isRejected = false;
    } catch (IOException | RuntimeException e) {
      ApiException failure = ApiException.of(e);
      published = null;
      isRejected = !failure.isRetryable();
      if (reminder.isDue(String.valueOf(failure.status()))) {
        LOG.warn(
            "cannot publish which volumes are checked, so the status command shows a gap: {}{}",
            failure.getMessage(),
            failure.status() == 403
                ? "; grant create and patch on leases in namespace " + place.namespace
                : "");
      }
    }
  }

  /**
   * Releases the Lease, so that the report stops counting now instead of when the Lease expires.
   */
  public void release() {
    try {
      if (published != null) {
        update(lease(published, "", false));
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("cannot release the Lease: {}", ApiException.of(e).getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Patches or creates the Lease. Where changing an owner requires the delete permission, as on
   * OpenShift, the Lease of an earlier pod keeps its owner. It is recreated once the garbage
   * collector has deleted it.
   */
  private void write(NodeReport report) throws IOException, InterruptedException {
    ApiAnswer response = update(lease(report, node, mayChangeOwner));
    if (response.status() == 409) {
      response = patch("{}"); // Reads the Lease, which the agent has no permission to get.
      if (response.status() == 200) {
        JsonNode current = ApiResponses.objectIn(response);
        if (isHeldByASuccessor(current)) {
          return;
        }
        version = current.at("/metadata/resourceVersion").asText();
        response = update(lease(report, node, mayChangeOwner));
      }
    }
    if (response.status() == 403 && mayChangeOwner && response.body().contains("ownerRef")) {
      mayChangeOwner = false;
      response = update(lease(report, node, false));
    }
    if (response.status() == 404) {
      response = create(report);
    } else {
      requireSuccess(response, "PATCH", leasePath());
    }
    version = ApiResponses.objectIn(response).at("/metadata/resourceVersion").asText();
  }

  /**
   * Creates the Lease after a 404. That is harmless if the 404 came from a gateway, because the
   * request then fails, and the next round patches the Lease again.
   */
  private ApiAnswer create(NodeReport report) throws IOException, InterruptedException {
    ObjectNode lease = lease(report, node, true);
    ApiAnswer response = send("POST", collection(), "application/json", lease.toString());
    boolean isUnproven404 =
        response.status() == 404 && !ApiResponses.provesAbsenceOf(place.namespace, response);
    if (isUnproven404 || response.status() == 409) {
      throw new IOException(
          "a patch of the Lease returned 404, and creating it returned %d; something other than the API server may have responded"
              .formatted(response.status()));
    }
    requireSuccess(response, "POST", collection());
    return response;
  }

  private boolean isHeldByASuccessor(JsonNode lease) {
    JsonNode spec = lease.path("spec");
    Instant expiry =
        timeOf(spec, "renewTime").plusSeconds(spec.path("leaseDurationSeconds").asInt());
    return !spec.path("holderIdentity").asText().isEmpty()
        && timeOf(spec, "acquireTime").isAfter(started)
        && expiry.isAfter(Instant.now());
  }

  private static Instant timeOf(JsonNode spec, String field) {
    return JsonFields.parseTime(spec.path(field).asText()).orElse(Instant.EPOCH);
  }

  /** Patches the Lease, unless somebody else has written it since this agent did. */
  private ApiAnswer update(ObjectNode lease) throws IOException, InterruptedException {
    if (!version.isEmpty()) {
      lease.withObjectProperty("metadata").put("resourceVersion", version);
    }
    return patch(lease.toString());
  }

  private ApiAnswer patch(String lease) throws IOException, InterruptedException {
    return send("PATCH", leasePath(), "application/merge-patch+json", lease);
  }

  private ApiAnswer send(String method, String path, String contentType, String body)
      throws ApiException, InterruptedException {
    try {
      return api.send(method, path, contentType, body);
    } catch (IOException | RuntimeException e) {
      throw ApiException.of(e).forRequest(method, path);
    }
  }

  private static void requireSuccess(ApiAnswer response, String method, String path)
      throws ApiException {
    if (response.status() / 100 != 2) {
      throw ApiException.of(response).forRequest(method, path);
    }
  }

  private String leasePath() {
    return collection() + "/" + NodeReport.LEASE_PREFIX + node;
  }

  private String collection() {
    return "/apis/coordination.k8s.io/v1/namespaces/" + place.namespace + "/leases";
  }

  private ObjectNode lease(NodeReport report, String holder, boolean setsOwner) {
    ObjectNode lease =
        JsonNodeFactory.instance
            .objectNode()
            .put("apiVersion", "coordination.k8s.io/v1")
            .put("kind", "Lease");
    ObjectNode metadata = lease.putObject("metadata").put("name", NodeReport.LEASE_PREFIX + node);
    metadata.putObject("annotations").put(NodeReport.ANNOTATION, report.toJson());
    if (setsOwner && !place.podName.isEmpty() && !place.podUid.isEmpty()) {
      metadata
          .putArray("ownerReferences")
          .addObject()
          .put("apiVersion", "v1")
          .put("kind", "Pod")
          .put("name", place.podName)
          .put("uid", place.podUid);
    }
    lease
        .putObject("spec")
        .put("holderIdentity", holder)
        .put("leaseDurationSeconds", Ints.saturatedCast(validity.toSeconds()))
        .put("acquireTime", MICRO_TIME.format(started))
        .put("renewTime", MICRO_TIME.format(Instant.now()));
    return lease;
  }
}
