package io.github.csihealth.testkit.internal.apiserver.base;

/**
 * The object or subresource that a write changes, and who writes it.
 *
 * @param subresource {@link #STATUS} or {@link #NO_SUBRESOURCE}
 * @param manager the field manager; empty if the client names none
 */
public record WriteTarget(ObjectKey key, String subresource, String manager) {
  public static final String STATUS = "status";

  /** The subresource of a write to the object itself. */
  public static final String NO_SUBRESOURCE = "";

  public static WriteTarget ofTest(ObjectKey key, String subresource) {
    return new WriteTarget(key, subresource, "test");
  }

  public ResourceType type() {
    return key.type();
  }

  public boolean isStatus() {
    return subresource.equals(STATUS);
  }
}
