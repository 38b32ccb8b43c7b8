package io.github.csihealth.testkit.internal.apiserver.http;

import com.google.common.base.Preconditions;
import com.google.common.base.Strings;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An HTTP request, with the parts of its path. A part that the path lacks is an empty string. */
public record Request(
    String method,
    String path,
    String query,
    String verb,
    String group,
    String version,
    String resource,
    String namespace,
    String name,
    String subresource,
    String contentType,
    String body) {

  /** Matches {@code /api/v1} or {@code /apis/apps/v1}. */
  private static final String API_PREFIX = "/(?:api|apis/(?<group>[^/]+))/(?<version>v\\d[^/]*)";

  /**
   * Matches {@code /namespaces/shop} if a resource follows. In {@code /namespaces/shop} alone, or
   * before the subresource {@code status} or {@code finalize}, the Namespace is the object itself.
   */
  private static final String NAMESPACE_SCOPE =
      "(?:/namespaces/(?<namespace>[^/]+)(?=/[^/])(?!/(?:status|finalize)/?$))?";

  /** Matches {@code /pods}, {@code /pods/web} or {@code /pods/web/status}. */
  private static final String RESOURCE_PATH =
      "/(?<resource>[^/]+)(?:/(?<name>[^/]+)(?:/(?<subresource>[^/]+))?)?/?";

  /** Matches any path. If the path names no resource, all groups of the match are null. */
  private static final Pattern PATH =
      Pattern.compile(API_PREFIX + NAMESPACE_SCOPE + RESOURCE_PATH + "|.*", Pattern.DOTALL);

  public static Request parse(
      String method, String path, String query, String contentType, String body) {
    Matcher parts = PATH.matcher(path);
    Preconditions.checkState(parts.matches(), "the pattern matches any path");
    String resource = Strings.nullToEmpty(parts.group("resource"));
    String name = Strings.nullToEmpty(parts.group("name"));
    return new Request(
        method,
        path,
        query,
        resource.isEmpty() ? method.toLowerCase(Locale.ROOT) : verb(method, name, query),
        Strings.nullToEmpty(parts.group("group")),
        Strings.nullToEmpty(parts.group("version")),
        resource,
        Strings.nullToEmpty(parts.group("namespace")),
        name,
        Strings.nullToEmpty(parts.group("subresource")),
        contentType,
        body);
  }

  /** Returns the Kubernetes verb of a request for a resource. */
  private static String verb(String method, String name, String query) {
    return switch (method) {
      case "GET" -> {
        if (Query.parse(query).flag("watch")) {
          yield "watch";
        }
        yield name.isEmpty() ? "list" : "get";
      }
      case "POST" -> "create";
      case "PUT" -> "update";
      case "DELETE" -> name.isEmpty() ? "deletecollection" : "delete";
      default -> method.toLowerCase(Locale.ROOT);
    };
  }
}
