package io.github.csihealth.testkit.internal.backend;

/**
 * A call that a controller makes to the {@link Backend}. A retry is equal to the call that it
 * repeats.
 *
 * @param subject the volume of a Get, or the method of an {@link Type#OTHER} call. Otherwise empty
 */
public record Call(Type type, String subject) {
  static final Call FIRST_PAGE = new Call(Type.LIST, "");
  static final Call LATER_PAGE = new Call(Type.LATER_PAGE, "");

  /** What a call requests. */
  public enum Type {
    /** The first page of a CSI list, or the listing of a vendor API. */
    LIST,
    LATER_PAGE,
    GET,
    /** The driver's name, readiness or capabilities. */
    OTHER
  }
}
