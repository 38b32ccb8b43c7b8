package io.github.csihealth.examples.monitor.node.lease;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Stopwatch;
import com.google.common.base.Ticker;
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
 * Writes the {@link NodeReport} to a Lease after each round of checks that changed the report, and
 * otherwise about once a minute. Not thread-safe.
 *
 * <p>During an update with {@code maxSurge}, a node has two agents, and the agent that started
 * later gets the Lease. So each write but the first has a {@code resourceVersion}, and fails with a
 * conflict if the other agent has written since.
 */
public final class ReportPublisher {

  private static final Logger LOG = Loggers.forNodeAgent(ReportPublisher.class);

  /**
   * The pause before an unchanged report is written again: just under two rounds at the default
   * interval.
   */
  private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(55);

  private static final int ROUNDS_PER_LEASE_DURATION = 3;
  private static final Duration MIN_LEASE_DURATION = Duration.ofMinutes(3);
  private static final Duration PAUSE_AFTER_REJECTION = Duration.ofMinutes(2);

  /** The {@code holderIdentity} of a released Lease. */
  private static final String NO_HOLDER = "";

  private static final DateTimeFormatter MICRO_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /**
   * The namespace and owner of the Lease.
   *
   * @param podName the name of the agent's pod, which owns the Lease so that both are deleted
   *     together; empty if unknown, and then the Lease gets no owner
   */
  public record Place(String namespace, String podName, String podUid) {}

  private final KubernetesApi api;
  private final Place place;
  private final String node;
  private final Duration leaseDuration;
  private final LogThrottle logThrottle = new LogThrottle(Duration.ofHours(1));
  private final Stopwatch sinceAttempt;
  private final Instant started = Instant.now().truncatedTo(ChronoUnit.MICROS);

  /** The report of the last attempt; null before the first attempt, and after a failed one. */
  private @Nullable NodeReport lastReport;

  /** The {@code resourceVersion} after this agent's last write; empty before the first. */
  private String version = "";

  /** Whether the last attempt failed with an error that a quick retry would not fix. */
  private boolean isRejected;

  /** False once the API server has forbidden a patch of the {@code ownerReferences}. */
  private boolean mayChangeOwner = true;

  public ReportPublisher(KubernetesApi api, Place place, String node, Duration interval) {
    this(api, place, node, interval, Ticker.systemTicker());
  }

  ReportPublisher(KubernetesApi api, Place place, String node, Duration interval, Ticker ticker) {
    this.api = api;
    this.place = place;
    this.node = node;
    sinceAttempt = Stopwatch.createUnstarted(ticker);
    leaseDuration =
        Comparators.max(MIN_LEASE_DURATION, interval.multipliedBy(ROUNDS_PER_LEASE_DURATION));
  }

  /** Writes the report if a write is due. A failure is only logged. */
  public void publish(NodeReport report) throws InterruptedException {
    boolean hasAttempted = sinceAttempt.isRunning();
    if (hasAttempted && sinceAttempt.elapsed().compareTo(minPause(report)) < 0) {
      return;
    }
    sinceAttempt.reset().start();
    try {
      write(report);
      lastReport = report;
      isRejected = false;
    } catch (IOException | RuntimeException e) {
      ApiException failure = ApiException.of(e);
      lastReport = null;
      isRejected = !failure.isRetryable();
      logFailure(failure);
    }
  }

  /** Returns how long after the last attempt this report may be written. */
  private Duration minPause(NodeReport report) {
    if (isRejected) {
      return PAUSE_AFTER_REJECTION;
    }
    return report.equals(lastReport) ? RENEWAL_INTERVAL : Duration.ZERO;
  }

  private void logFailure(ApiException failure) {
    if (logThrottle.tryAcquire(String.valueOf(failure.status()))) {
      String advice =
          failure.status() == HTTP_FORBIDDEN
              ? "; grant create and patch on leases in namespace " + place.namespace
              : "";
      LOG.warn(
          "cannot publish which volumes are checked, so the status command shows a gap: {}{}",
          failure.getMessage(),
          advice);
    }
  }

  /**
   * Releases the Lease, so that the report stops counting now instead of when the Lease expires.
   */
  public void release() {
    try {
      if (lastReport != null) {
        // If a successor has written the Lease, this fails with a conflict, and changes nothing.
        patchIfUnchanged(newLease(lastReport, NO_HOLDER));
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("cannot release the Lease: {}", ApiException.of(e).getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Patches or creates the Lease, unless a newer agent holds it. */
  private void write(NodeReport report) throws IOException, InterruptedException {
    ApiAnswer response = renew(report);
    if (response.status() == HTTP_CONFLICT) {
      takeBack(report);
    } else {
      completeWrite(report, response);
    }
  }

  /** Renews a Lease that another writer has changed, unless that writer is a newer agent. */
  private void takeBack(NodeReport report) throws IOException, InterruptedException {
    // Read the Lease with an empty patch, because the agent lacks the get permission.
    ApiAnswer response = patch("{}");
    if (response.status() != HTTP_OK) {
      completeWrite(report, response); // Handles this like any other failed patch.
      return;
    }
    JsonNode current = ApiResponses.objectIn(response);
    if (!isHeldByASuccessor(current)) {
      version = versionOf(current);
      completeWrite(report, renew(report));
    }
  }

  /**
   * Handles the response to a patch, and stores the new version of the Lease. It retries once if
   * the owner may not change, creates a missing Lease, and throws for any other failure.
   */
  private void completeWrite(NodeReport report, ApiAnswer patchResponse)
      throws IOException, InterruptedException {
    if (mayChangeOwner && isOwnerChangeForbidden(patchResponse)) {
      // Leave the earlier agent's pod as the owner. When that pod is gone, the garbage collector
      // deletes the Lease, and this agent creates a new one.
      mayChangeOwner = false;
      completeWrite(report, renew(report));
    } else if (patchResponse.status() == HTTP_NOT_FOUND) {
      ApiAnswer created = create(report);
      version = versionOf(ApiResponses.objectIn(created));
    } else {
      requireSuccess(patchResponse, "PATCH", leasePath());
      version = versionOf(ApiResponses.objectIn(patchResponse));
    }
  }

  private static String versionOf(JsonNode lease) {
    return lease.at("/metadata/resourceVersion").asText();
  }

  /** Some clusters, such as OpenShift, require the delete permission for changing an owner. */
  private static boolean isOwnerChangeForbidden(ApiAnswer response) {
    return response.status() == HTTP_FORBIDDEN && response.body().contains("ownerRef");
  }

  /** Patches the Lease with the report, and with this agent as its holder. */
  private ApiAnswer renew(NodeReport report) throws IOException, InterruptedException {
    ObjectNode lease = newLease(report, /* holder= */ node);
    if (mayChangeOwner) {
      addOwnerReference(lease);
    }
    return patchIfUnchanged(lease);
  }

  /**
   * Creates the Lease after a patch has returned 404. That 404 may have come from a gateway in
   * front of the API server. If the Lease does exist, creating it fails, and a later round patches
   * it.
   */
  private ApiAnswer create(NodeReport report) throws IOException, InterruptedException {
    ObjectNode lease = newLease(report, /* holder= */ node);
    addOwnerReference(lease);
    ApiAnswer response = send("POST", collectionPath(), "application/json", lease.toString());
    boolean suggestsGateway =
        switch (response.status()) {
          // The API server's own 404 says that the namespace does not exist.
          case HTTP_NOT_FOUND -> !ApiResponses.provesAbsenceOf(place.namespace, response);
          case HTTP_CONFLICT -> true; // The Lease exists, although the patch did not find it.
          default -> false;
        };
    if (suggestsGateway) {
      throw new IOException(
          "a patch of the Lease returned 404, and creating it returned %d; something other than the API server may have responded"
              .formatted(response.status()));
    }
    requireSuccess(response, "POST", collectionPath());
    return response;
  }

  /** Whether an agent that started after this one holds the Lease, and keeps renewing it. */
  private boolean isHeldByASuccessor(JsonNode lease) {
    JsonNode spec = lease.path("spec");
    Instant expiry =
        timeOf(spec, "renewTime").plusSeconds(spec.path("leaseDurationSeconds").asInt());
    return !spec.path("holderIdentity").asText().isEmpty()
        && timeOf(spec, "acquireTime").isAfter(started)
        && expiry.isAfter(Instant.now());
  }

  /** Parses a time. One that is missing or invalid counts as long ago. */
  private static Instant timeOf(JsonNode spec, String field) {
    return JsonFields.parseTime(spec.path(field).asText()).orElse(Instant.EPOCH);
  }

  /** Patches the Lease, unless another writer has changed it since this agent did. */
  private ApiAnswer patchIfUnchanged(ObjectNode lease) throws IOException, InterruptedException {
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
    boolean is2xx = response.status() / 100 == 2;
    if (!is2xx) {
      throw ApiException.of(response).forRequest(method, path);
    }
  }

  private String leasePath() {
    return collectionPath() + "/" + NodeReport.LEASE_PREFIX + node;
  }

  private String collectionPath() {
    return "/apis/coordination.k8s.io/v1/namespaces/" + place.namespace + "/leases";
  }

  private ObjectNode newLease(NodeReport report, String holder) {
    ObjectNode lease =
        JsonNodeFactory.instance
            .objectNode()
            .put("apiVersion", "coordination.k8s.io/v1")
            .put("kind", "Lease");
    ObjectNode metadata = lease.putObject("metadata").put("name", NodeReport.LEASE_PREFIX + node);
    metadata.putObject("annotations").put(NodeReport.ANNOTATION, report.toJson());
    lease
        .putObject("spec")
        .put("holderIdentity", holder)
        .put("leaseDurationSeconds", Ints.saturatedCast(leaseDuration.toSeconds()))
        .put("acquireTime", MICRO_TIME.format(started))
        .put("renewTime", MICRO_TIME.format(Instant.now()));
    return lease;
  }

  /** Makes the agent's pod the owner of the Lease, if that pod is known. */
  private void addOwnerReference(ObjectNode lease) {
    if (!place.podName.isEmpty() && !place.podUid.isEmpty()) {
      lease
          .withObjectProperty("metadata")
          .putArray("ownerReferences")
          .addObject()
          .put("apiVersion", "v1")
          .put("kind", "Pod")
          .put("name", place.podName)
          .put("uid", place.podUid);
    }
  }
}
