package io.github.csihealth.runtime.internal.client;

import static com.google.common.base.Preconditions.checkArgument;

/** Checks the namespaces that users pass, before they become a part of a path. */
public final class Namespaces {
  private Namespaces() {}

  /** Returns the name, if it is valid. */
  public static String checkName(String namespace) {
    checkArgument(
        namespace.matches("[a-z0-9-]{1,63}"),
        "\"%s\" is not a valid namespace: use up to 63 of a-z, 0-9 and hyphens",
        namespace);
    return namespace;
  }
}
