package io.github.csihealth.testkit.apiserver;

import com.google.common.base.Preconditions;
import com.google.common.base.Strings;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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
    String method,
    String path,
    String query,
    String verb,
    String group,
    String resource,
    String namespace,
    String name,
    String subresource,
    String contentType,
    String body,
    int code) {

  /** The wildcard that matches any verb, resource or subresource in {@link #matching}. */
  public static final String ANY = "*";

  // The last alternative lets paths that name no resource match without any group.
  private static final Pattern PATH =
      Pattern.compile(
          "/(?:api|apis/(?<group>[^/]+))/(?<version>v\\d[^/]*)"
              + "(?:/namespaces/(?<namespace>[^/]+)(?=/[^/]))?"
              + "/(?<resource>[^/]+)(?:/(?<name>[^/]+)(?:/(?<subresource>[^/]+))?)?/?"
              + "|.*",
          Pattern.DOTALL);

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
      RequestNames.requireVerb(verb);
    }
    if (!resource.equals(ANY)) {
      RequestNames.requireResource(resource);
    }
    if (!subresource.equals(ANY)) {
      RequestNames.requireSubresource(subresource);
    }
    return request ->
        (verb.equals(ANY) || verb.equalsIgnoreCase(request.verb))
            && (resource.equals(ANY)
                || resource.equals(request.resource)
                || resource.equals(request.resource + "." + request.group))
            && (subresource.equals(ANY) || subresource.equals(request.subresource));
  }

  static ApiRequest of(String method, String path, String query, String contentType, String body) {
    Matcher parts = PATH.matcher(path);
    Preconditions.checkState(parts.matches(), "the pattern matches any path");
    String resource = Strings.nullToEmpty(parts.group("resource"));
    String name = Strings.nullToEmpty(parts.group("name"));
    return new ApiRequest(
        method,
        path,
        query,
        resource.isEmpty() ? method.toLowerCase(Locale.ROOT) : verb(method, name, query),
        Strings.nullToEmpty(parts.group("group")),
        resource,
        Strings.nullToEmpty(parts.group("namespace")),
        name,
        Strings.nullToEmpty(parts.group("subresource")),
        contentType,
        body,
        0);
  }

  /** The version of the API in the path; empty for a path that names no resource. */
  String version() {
    Matcher parts = PATH.matcher(path);
    return parts.matches() ? Strings.nullToEmpty(parts.group("version")) : "";
  }

  private static String verb(String method, String name, String query) {
    return switch (method) {
      case "GET" -> Query.parse(query).flag("watch") ? "watch" : name.isEmpty() ? "list" : "get";
      case "POST" -> "create";
      case "PUT" -> "update";
      case "DELETE" -> name.isEmpty() ? "deletecollection" : "delete";
      default -> method.toLowerCase(Locale.ROOT);
    };
  }

  ApiRequest answered(int answeredCode) {
    return new ApiRequest(
        method,
        path,
        query,
        verb,
        group,
        resource,
        namespace,
        name,
        subresource,
        contentType,
        body,
        answeredCode);
  }

  /** Returns a one-line summary without the body, such as {@code GET /api/v1/pods -> 200}. */
  @Override
  public String toString() {
    return method + " " + path + (query.isEmpty() ? "" : "?" + query) + " -> " + code;
  }
}
