package io.github.csihealth.testkit.internal.apiserver.base;

/** Content that is not JSON, or not an object of its kind. */
public final class MalformedException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  public MalformedException(String message) {
    super(message);
  }
}
