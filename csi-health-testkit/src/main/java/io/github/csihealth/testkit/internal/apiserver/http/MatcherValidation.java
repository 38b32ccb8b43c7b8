package io.github.csihealth.testkit.internal.apiserver.http;

import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableSet;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Validates the arguments of {@code ApiRequest.matching}. It rejects names that no request can
 * have, because a test that counts or fails such requests would pass whatever the code under test
 * does.
 */
public final class MatcherValidation {
  private static final ImmutableSet<String> VERBS =
      ImmutableSet.of(
          "get", "list", "watch", "create", "update", "patch", "delete", "deletecollection");

  /** The subresources of Kubernetes, including those that this server does not serve. */
  private static final ImmutableSet<String> SUBRESOURCES =
      ImmutableSet.of(
          "status",
          "scale",
          "eviction",
          "approval",
          "attach",
          "binding",
          "ephemeralcontainers",
          "exec",
          "finalize",
          "log",
          "portforward",
          "proxy",
          "resize",
          "token");

  /** A plural with an optional group, such as {@code widgets.example.com}. */
  private static final Pattern RESOURCE = Pattern.compile("[a-z0-9-]*(\\.[a-z0-9.-]+)?");

  private MatcherValidation() {}

  public static void requireVerb(String verb) {
    if (!VERBS.contains(Ascii.toLowerCase(verb))) {
      throw new IllegalArgumentException(
          "no request has the verb \"%s\"; verbs are %s, where a POST is a create and a PUT an update"
              .formatted(verb, VERBS));
    }
  }

  public static void requireSubresource(String subresource) {
    if (!subresource.isEmpty() && !SUBRESOURCES.contains(subresource)) {
      throw new IllegalArgumentException(
          "no request has the subresource \"%s\"; use one of %s, or \"\" for the object itself"
              .formatted(subresource, SUBRESOURCES));
    }
  }

  /**
   * Rejects a malformed name, and an alias or misspelling of a built-in resource. Any other name is
   * accepted, because it may be the plural of a custom resource.
   */
  public static void requireResource(String resource) {
    if (resource.isEmpty() || isBuiltIn(resource)) {
      return;
    }
    Optional<String> meant =
        findPlural(type -> isAlias(resource, type))
            .or(() -> findPlural(type -> looksLikeTypo(resource, type)));
    if (meant.isPresent() || !RESOURCE.matcher(resource).matches()) {
      throw new IllegalArgumentException(
          "no request has the resource \"%s\"; use \"%s\", or name a custom resource with its group"
              .formatted(resource, meant.orElse("persistentvolumeclaims")));
    }
  }

  private static boolean isBuiltIn(String resource) {
    return BuiltInTypes.ALL.stream()
        .anyMatch(type -> resource.equals(type.plural()) || resource.equals(type.fullName()));
  }

  private static Optional<String> findPlural(Predicate<ResourceType> wanted) {
    return BuiltInTypes.ALL.stream().filter(wanted).findFirst().map(ResourceType::plural);
  }

  private static boolean isAlias(String name, ResourceType type) {
    String lowerCase = Ascii.toLowerCase(name);
    return lowerCase.equals(type.singular())
        || lowerCase.equals(type.plural())
        || type.shortNames().contains(lowerCase);
  }

  /**
   * Whether a name without a group is the end of the type's plural, or a few edits away from it.
   */
  private static boolean looksLikeTypo(String name, ResourceType type) {
    if (name.contains(".")) {
      return false;
    }
    int maxEdits = Math.min(2, name.length() / 5); // One per five letters, and at most two.
    return type.plural().endsWith(name) || editDistance(name, type.plural()) <= maxEdits;
  }

  /** Returns the Levenshtein distance: how many letters must be added, removed or replaced. */
  private static int editDistance(String from, String to) {
    int[] previous = IntStream.rangeClosed(0, to.length()).toArray();
    for (int i = 1; i <= from.length(); i++) {
      int[] row = new int[to.length() + 1];
      row[0] = i;
      for (int j = 1; j <= to.length(); j++) {
        int replaced = previous[j - 1] + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
        row[j] = Math.min(replaced, 1 + Math.min(previous[j], row[j - 1]));
      }
      previous = row;
    }
    return previous[to.length()];
  }
}
