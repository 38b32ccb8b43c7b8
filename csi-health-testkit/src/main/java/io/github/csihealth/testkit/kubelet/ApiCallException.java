package io.github.csihealth.testkit.kubelet;

/**
 * A request to the API server has failed, with an error status or without any response. The message
 * becomes the text of a {@link FakeKubelet.Problem}.
 */
final class ApiCallException extends Exception {
  private static final long serialVersionUID = 1;

  private static final int NO_RESPONSE = 0;

  private final int status;

  ApiCallException(int status, String message) {
    super(message);
    this.status = status;
  }

  static ApiCallException withoutResponse(String message) {
    return new ApiCallException(NO_RESPONSE, message);
  }

  /** Returns the HTTP status code, or {@link #NO_RESPONSE}. */
  int status() {
    return status;
  }

  /** Returns the message, which unlike that of other exceptions is never null. */
  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }
}
