package io.github.csihealth.examples.monitor.telemetry;

import com.google.common.base.CharMatcher;
import com.google.common.base.Throwables;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.nio.channels.ClosedChannelException;

/** Errors for people: one line, without a stack trace. */
public final class Errors {

  private Errors() {}

  public static String describe(Throwable error) {
    for (Throwable cause : Throwables.getCausalChain(error)) {
      if (cause instanceof KubernetesClientException refusal && refusal.getStatus() != null) {
        return oneLine(refusal.getCode() + " " + refusal.getStatus().getMessage());
      }
    }
    Throwable root =
        Throwables.getCausalChain(error).stream()
            .filter(cause -> !(cause instanceof ClosedChannelException)) // It says nothing.
            .reduce(error, (outer, inner) -> inner);
    String name = root.getClass().getSimpleName();
    if (name.equals("StreamResetException")) {
      // OkHttp says PROTOCOL_ERROR even for a connection that has missed a ping.
      return "the connection was lost, or the API server reset the request";
    }
    String message = root.getMessage();
    return message == null ? name : oneLine(name + ": " + message);
  }

  /** The text with blanks, line breaks and control characters made one blank. */
  public static String oneLine(String text) {
    return CharMatcher.whitespace().or(CharMatcher.javaIsoControl()).trimAndCollapseFrom(text, ' ');
  }
}
