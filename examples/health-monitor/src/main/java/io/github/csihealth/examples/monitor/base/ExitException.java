package io.github.csihealth.examples.monitor.base;

/** Exits the process with a code, and with one line that says what is wrong and what to do. */
public final class ExitException extends Exception {

  /** The exit codes. An unexpected error exits with 1, and invalid usage with 2. */
  public enum Code {
    FAILED(1),
    USAGE(2),
    /** Nothing listens on the driver's socket. */
    NO_DRIVER(3),
    /** The server on the driver's socket is not a CSI driver. */
    NOT_CSI(4),
    /** The driver reports that it is not ready. */
    NOT_READY(5),
    /** The driver does not report health. */
    NO_CAPABILITY(6),
    /** The driver offers LIST_VOLUME_HEALTH without GET_VOLUME_HEALTH. */
    LIST_WITHOUT_GET(7),
    /** The API server is unreachable or failing. */
    NO_API_SERVER(8),
    /** The API server denies a request that the monitor needs. */
    NO_PERMISSION(9),
    /** A driver with a different name now responds on the socket. */
    OTHER_DRIVER(10),
    /** This replica has lost leadership. */
    LEASE_LOST(11),
    /** The address or the path for metrics and probes cannot be used. */
    HTTP_ADDRESS(12),
    /** A volume is unhealthy. */
    UNHEALTHY(13),
    /** No volume is known to be unhealthy, but a check could not run. */
    HEALTH_UNKNOWN(14),
    /** The kubelet directory is wrong, or lacks mount propagation. */
    KUBELET_DIRECTORY(15),
    /** The node agent must restart to release a hung mount. */
    MOUNT_HELD(16);

    public final int number;

    Code(int number) {
      this.number = number;
    }
  }

  private static final long serialVersionUID = 1L;

  public final Code code;

  public ExitException(Code code, String message) {
    super(message);
    this.code = code;
  }

  public ExitException(Code code, String message, Throwable cause) {
    super(message, cause);
    this.code = code;
  }
}
