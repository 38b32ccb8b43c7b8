package io.github.csihealth.testkit.internal.apiserver.base;

/**
 * What a client changes, and as whom.
 *
 * @param subresource {@code status}, or empty for the object itself
 * @param manager the field manager; empty if the client does not name one
 */
public record WriteTarget(ObjectKey key, String subresource, String manager) {
  public static final String STATUS = "status";

  public ResourceType type() {
    return key.type();
  }

  public boolean isStatus() {
    return subresource.equals(STATUS);
  }
}
