package io.github.csihealth.testkit.internal.apiserver.base;

/** Content that is not JSON, or not an object of its kind. */
public final class MalformedContentException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  public MalformedContentException(String message) {
    super(message);
  }
}
