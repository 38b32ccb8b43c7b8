package io.github.csihealth.reconcile.internal.objects;

/** Compares the resourceVersions of one kind of object, which are integers of any length. */
public final class ResourceVersions {
  private ResourceVersions() {}

  /** Whether {@code version} is the smaller number. An empty version is older than any other. */
  public static boolean isOlder(String version, String other) {
    return version.length() == other.length()
        ? version.compareTo(other) < 0
        : version.length() < other.length();
  }
}
