package io.github.csihealth.testkit.internal.apiserver.base;

/** Thrown if content is not JSON, or does not have the structure that its kind requires. */
public final class MalformedContentException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  public MalformedContentException(String message) {
    super(message);
  }
}
