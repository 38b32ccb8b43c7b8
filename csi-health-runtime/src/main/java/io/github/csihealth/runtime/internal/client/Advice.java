package io.github.csihealth.runtime.internal.client;

import io.github.csihealth.runtime.ApiException;
import java.util.regex.Pattern;

/** Chooses the advice that a log line or an exception gives for a failed request. */
public final class Advice {
  /** The words with which the API server denies a permission. */
  private static final Pattern DENIAL_BY_API_SERVER = Pattern.compile("is forbidden|cannot \\w");

  private Advice() {}

  /** Returns what the user can do about a failed request. */
  public static String forError(ApiException error) {
    if (error.isRetryable()) {
      // "It" is the API server.
      return "check that it is running, and the client's server URL";
    }
    if (error.isWebPage()) {
      return "that page is from a gateway or proxy, so check the client's server URL and credentials";
    }
    if (error.isUnauthenticated()) {
      return "check the client's credentials";
    }
    return switch (error.status()) {
      case 403 -> adviceOn403(error);
      case 404 -> "check the namespace, and the client's server URL";
      default -> "check the client's server URL, certificates and credentials";
    };
  }

  private static String adviceOn403(ApiException error) {
    if (DENIAL_BY_API_SERVER.matcher(String.valueOf(error.getMessage())).find()) {
      return "grant that permission";
    }
    return "unless that response is from a gateway or proxy, grant that permission";
  }
}
