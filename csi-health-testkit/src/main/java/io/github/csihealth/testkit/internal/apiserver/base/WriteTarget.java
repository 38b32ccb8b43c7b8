package io.github.csihealth.testkit.internal.apiserver.base;

/**
 * What a client changes, and as whom.
 *
 * @param subresource {@code status}, or empty for the object itself
 * @param manager the field manager; empty if the client does not name one
 * @param isSetUp whether the test itself writes, which may create states that a client cannot
 */
public record WriteTarget(ObjectKey key, String subresource, String manager, boolean isSetUp) {
  public static final String STATUS = "status";

  public static WriteTarget ofClient(ObjectKey key, String subresource, String manager) {
    return new WriteTarget(key, subresource, manager, /* isSetUp= */ false);
  }

  public static WriteTarget ofTest(ObjectKey key, String subresource) {
    return new WriteTarget(key, subresource, "test", /* isSetUp= */ true);
  }

  public ResourceType type() {
    return key.type();
  }

  public boolean isStatus() {
    return subresource.equals(STATUS);
  }
}
