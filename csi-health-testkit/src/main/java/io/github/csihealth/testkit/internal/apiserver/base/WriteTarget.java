package io.github.csihealth.testkit.internal.apiserver.base;

/**
 * The object or subresource that a write changes, and who writes it.
 *
 * @param subresource {@link #STATUS} or {@link #NO_SUBRESOURCE}
 * @param manager the field manager; empty if the client names none
 * @param isTestSetup whether the test writes directly, and not a client over HTTP. A test may add a
 *     finalizer to a Terminating object, which a client may not
 */
public record WriteTarget(ObjectKey key, String subresource, String manager, boolean isTestSetup) {
  public static final String STATUS = "status";

  /** The subresource of a write to the object itself. */
  public static final String NO_SUBRESOURCE = "";

  public static WriteTarget ofClient(ObjectKey key, String subresource, String manager) {
    return new WriteTarget(key, subresource, manager, /* isTestSetup= */ false);
  }

  public static WriteTarget ofTest(ObjectKey key, String subresource) {
    return new WriteTarget(key, subresource, "test", /* isTestSetup= */ true);
  }

  public ResourceType type() {
    return key.type();
  }

  public boolean isStatus() {
    return subresource.equals(STATUS);
  }
}
