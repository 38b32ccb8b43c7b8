package io.github.csihealth.testkit.apiserver;

import io.github.csihealth.model.internal.json.EmptyIfMissing;
import io.github.csihealth.testkit.internal.apiserver.http.MatcherValidation;
import io.github.csihealth.testkit.internal.apiserver.http.Request;
import java.util.function.Predicate;

/**
 * An HTTP request that an {@link InMemoryApiServer} has received. Components that do not apply,
 * such as the subresource of a plain read, are empty strings.
 *
 * @param method the HTTP method, such as {@code PATCH}
 * @param path the URL path, without the query
 * @param query the raw query string, without the question mark
 * @param verb the Kubernetes verb: get, list, watch, create, update, patch, delete or
 *     deletecollection. For a path without a resource, it is the HTTP method in lower case
 * @param group the API group; empty for the core group
 * @param resource the plural name of the resource, such as {@code persistentvolumeclaims}
 * @param namespace the namespace in the path
 * @param name the name of the object in the path
 * @param subresource the subresource, such as {@code status}; empty for the object itself
 * @param contentType the content type, without parameters
 * @param body the request body as text
 * @param code the HTTP status code of the response; 0 if there was no response, or is none yet
 * @see InMemoryApiServer#requests()
 */
public record ApiRequest(
    @EmptyIfMissing String method,
    @EmptyIfMissing String path,
    @EmptyIfMissing String query,
    @EmptyIfMissing String verb,
    @EmptyIfMissing String group,
    @EmptyIfMissing String resource,
    @EmptyIfMissing String namespace,
    @EmptyIfMissing String name,
    @EmptyIfMissing String subresource,
    @EmptyIfMissing String contentType,
    @EmptyIfMissing String body,
    @EmptyIfMissing int code) {

  /** The wildcard that matches any verb, resource or subresource in {@link #matching}. */
  public static final String ANY = "*";

  /**
   * Returns a predicate that selects requests, typically for {@link InMemoryApiServer#failNext}.
   *
   * @param verb a Kubernetes verb such as {@code patch} (case-insensitive), or {@link #ANY}
   * @param resource a plural name such as {@code persistentvolumeclaims}, optionally with its API
   *     group ({@code jobs.batch}), or {@link #ANY}
   * @param subresource a subresource such as {@code status}, an empty string for the object itself,
   *     or {@link #ANY}
   * @throws IllegalArgumentException if no request could match, as with the short name {@code pvc}
   */
  public static Predicate<ApiRequest> matching(String verb, String resource, String subresource) {
    if (!verb.equals(ANY)) {
      MatcherValidation.requireVerb(verb);
    }
    if (!resource.equals(ANY)) {
      MatcherValidation.requireResource(resource);
    }
    if (!subresource.equals(ANY)) {
      MatcherValidation.requireSubresource(subresource);
    }
    return request ->
        request.matchesVerb(verb)
            && request.matchesResource(resource)
            && request.matchesSubresource(subresource);
  }

  private boolean matchesVerb(String wanted) {
    return wanted.equals(ANY) || wanted.equalsIgnoreCase(verb);
  }

  private boolean matchesResource(String wanted) {
    return wanted.equals(ANY) || wanted.equals(resource) || wanted.equals(resource + "." + group);
  }

  private boolean matchesSubresource(String wanted) {
    return wanted.equals(ANY) || wanted.equals(subresource);
  }

  static ApiRequest of(Request request, int code) {
    return new ApiRequest(
        request.method(),
        request.path(),
        request.query(),
        request.verb(),
        request.group(),
        request.resource(),
        request.namespace(),
        request.name(),
        request.subresource(),
        request.contentType(),
        request.body(),
        code);
  }

  /** Returns a one-line summary without the body, such as {@code GET /api/v1/pods -> 200}. */
  @Override
  public String toString() {
    return method + " " + path + (query.isEmpty() ? "" : "?" + query) + " -> " + code;
  }
}
