package io.github.csihealth.runtime.internal.election;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.internal.client.ApiCaller;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.internal.client.Responses;
import java.time.Duration;
import java.util.Optional;

/** Reads and writes the Lease of an election. This class is thread-safe. */
final class LeaseClient {
  private final ApiCaller api;
  private final ElectionSettings election;
  private final String collectionPath;
  private final String leasePath;

  LeaseClient(ApiCaller api, ElectionSettings election) {
    this.api = api;
    this.election = election;
    collectionPath = ApiPaths.leases(election.namespace());
    leasePath = collectionPath + "/" + election.leaseName();
  }

  /**
   * Returns the stored Lease, or an unstored one after a 404. A false 404 from a gateway does no
   * harm: if the Lease exists after all, its creation causes a conflict.
   */
  Lease read() throws ApiException, InterruptedException {
    ApiAnswer response = api.getAllowingNotFound(leasePath);
    if (response.status() == HTTP_NOT_FOUND) {
      return Lease.unstored(election.namespace(), election.leaseName());
    }
    return parse("GET", response);
  }

  /** Writes the Lease, and returns it as it was stored, or empty after a conflict. */
  Optional<Lease> writeAndGet(Lease lease) throws ApiException, InterruptedException {
    ApiAnswer response = send(lease);
    if (response.status() == HTTP_CONFLICT) {
      return Optional.empty();
    }
    // The error for an unreadable response names a PUT, even if a POST has created the Lease.
    return Optional.of(parse("PUT", response));
  }

  /** Writes the Lease, and ignores the body of the response. Returns false after a conflict. */
  boolean tryWrite(Lease lease) throws ApiException, InterruptedException {
    return send(lease).status() != HTTP_CONFLICT;
  }

  /** Replaces or creates the Lease. The upstream sidecar's RBAC rules do not allow a patch. */
  private ApiAnswer send(Lease lease) throws ApiException, InterruptedException {
    String body = lease.json().toString();
    if (lease.isStored()) {
      return api.send("PUT", leasePath, body, HTTP_CONFLICT);
    }
    return api.send("POST", collectionPath, body, HTTP_CONFLICT);
  }

  private Lease parse(String method, ApiAnswer response) throws ApiException {
    try {
      return new Lease(Responses.objectIn(response, "Lease", "spec"));
    } catch (ApiException e) {
      throw e.forRequest(method, leasePath);
    }
  }

  /** Returns how long the API server asked to wait; zero if it did not. */
  Duration retryAfter(ApiException error) {
    return api.retryAfter(error);
  }
}
