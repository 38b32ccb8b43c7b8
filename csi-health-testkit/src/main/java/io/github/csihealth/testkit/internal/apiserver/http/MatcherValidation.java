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
 * Refuses names that no request can have, since a test that counts such requests, or lets them
 * fail, would pass whatever the tested code does.
 */
public final class MatcherValidation {
  private static final ImmutableSet<String> VERBS =
      ImmutableSet.of(
          "get", "list", "watch", "create", "update", "patch", "delete", "deletecollection");

  /** Those of Kubernetes, served here or not. */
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

  /** An unknown plural may be that of a custom resource, unless it looks like a slip. */
  public static void requireResource(String resource) {
    if (resource.isEmpty()
        || find(type -> resource.equals(type.plural()) || resource.equals(type.fullName()))
            .isPresent()) {
      return;
    }
    Optional<String> meant =
        find(type -> isOtherName(resource, type)).or(() -> find(type -> isSlip(resource, type)));
    if (meant.isPresent() || !RESOURCE.matcher(resource).matches()) {
      throw new IllegalArgumentException(
          "no request has the resource \"%s\"; use \"%s\", or name a custom resource with its group"
              .formatted(resource, meant.orElse("persistentvolumeclaims")));
    }
  }

  private static Optional<String> find(Predicate<ResourceType> wanted) {
    return BuiltInTypes.ALL.stream().filter(wanted).findFirst().map(ResourceType::plural);
  }

  private static boolean isOtherName(String name, ResourceType type) {
    String lowerCase = Ascii.toLowerCase(name);
    return lowerCase.equals(type.singular())
        || lowerCase.equals(type.plural())
        || type.shortNames().contains(lowerCase);
  }

  private static boolean isSlip(String name, ResourceType type) {
    return !name.contains(".")
        && (type.plural().endsWith(name)
            || distance(name, type.plural()) <= Math.min(2, name.length() / 5));
  }

  /** How many letters must be added, removed or replaced to get from one text to the other. */
  private static int distance(String from, String to) {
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
