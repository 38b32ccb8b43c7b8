package io.github.csihealth.testkit.conformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Strings;
import com.google.protobuf.Message;
import io.github.csihealth.csi.RedactedText;
import io.github.csihealth.csi.mount.MountFault;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Calls a driver, and notices responses that repeat secrets or point to a wrong setup. */
final class DriverClient {

  /** Shorter secrets may be in an answer by chance. */
  private static final int MIN_SECRET_LENGTH = 8;

  /** There is no status code for this. */
  private static final Pattern ASKS_FOR_SECRETS = Pattern.compile("(?i)secret|credential");

  /**
   * What the mount checks report for a path without a mount. While the driver may still be mounting
   * it, the health is unknown, and {@code HealthService} fails the RPC.
   */
  private static final List<String> SIGNS_OF_NO_MOUNT =
      List.of(MountFault.MISSING.reason(), "the driver reports only unknown conditions for volume");

  private final DriverConformance driver;
  private final Map<String, String> secrets;

  /** An answer that asks for secrets, if none are given. */
  private @Nullable Answer<?> wantsSecrets;

  private boolean mayLackMount;

  DriverClient(DriverConformance driver) {
    this.driver = driver;
    this.secrets = new HashMap<>(driver.secrets);
  }

  /** What the requests have to send. A rule may add more. */
  Map<String, String> secrets() {
    return secrets;
  }

  <Q, R extends Message> Answer<R> ask(MethodDescriptor<Q, R> method, Q request) {
    String call = String.valueOf(method.getBareMethodName());
    var options =
        CallOptions.DEFAULT.withDeadlineAfter(driver.timeout.toNanos(), TimeUnit.NANOSECONDS);
    try {
      R response = ClientCalls.blockingUnaryCall(driver.channel, method, options, request);
      // Not the text of the message, which has escapes.
      boolean hasSecret = hasSecret(response.toByteArray());
      noteMissingMount(response.toByteString().toString(ISO_8859_1));
      return new Answer<>(call, response, hasSecret, Status.OK, new Metadata());
    } catch (StatusRuntimeException e) {
      String description = Strings.nullToEmpty(e.getStatus().getDescription());
      noteMissingMount(description);
      Metadata trailers = e.getTrailers();
      boolean hasSecret = hasSecret(description.getBytes(UTF_8));
      var answer =
          new Answer<R>(
              call, null, hasSecret, e.getStatus(), trailers == null ? new Metadata() : trailers);
      if (driver.secrets.isEmpty() && !hasSecret && ASKS_FOR_SECRETS.matcher(description).find()) {
        wantsSecrets = answer;
      }
      return answer;
    }
  }

  private boolean hasSecret(byte[] bytes) {
    String text = new String(bytes, ISO_8859_1);
    return secrets.entrySet().stream()
        .filter(entry -> RedactedText.isCredential(entry.getKey(), entry.getValue()))
        .map(Map.Entry::getValue)
        .filter(secret -> secret.length() >= MIN_SECRET_LENGTH)
        .anyMatch(secret -> text.contains(new String(secret.getBytes(UTF_8), ISO_8859_1)));
  }

  private void noteMissingMount(String text) {
    mayLackMount |= SIGNS_OF_NO_MOUNT.stream().anyMatch(text::contains);
  }

  /** Returns what to add to a failure if the driver may have checked a plain folder, else "". */
  String mountHint() {
    if (!mayLackMount) {
      return "";
    }
    return ". If the driver uses MountHealth: mount checks need real mounts, and a plain folder is"
        + " never healthy. Bind-mount the volume and run the test as root on Linux, or give the"
        + " driver another health source in this test";
  }

  /** Ends the rule if the driver asked for secrets and none are given. */
  void requireSecrets() throws RuleEndedException {
    if (wantsSecrets != null) {
      throw RuleEndedException.inconclusive(
          wantsSecrets + " and requires secrets: pass them with --secrets");
    }
  }
}
