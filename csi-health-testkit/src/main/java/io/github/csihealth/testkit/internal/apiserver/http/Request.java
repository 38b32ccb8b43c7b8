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

  // In /namespaces/shop/status, the namespace is the object itself.
  // The last alternative lets paths that name no resource match without any group.
  private static final Pattern PATH =
      Pattern.compile(
          "/(?:api|apis/(?<group>[^/]+))/(?<version>v\\d[^/]*)"
              + "(?:/namespaces/(?<namespace>[^/]+)(?=/[^/])(?!/(?:status|finalize)/?$))?"
              + "/(?<resource>[^/]+)(?:/(?<name>[^/]+)(?:/(?<subresource>[^/]+))?)?/?"
              + "|.*",
          Pattern.DOTALL);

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
