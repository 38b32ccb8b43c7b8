package io.github.csihealth.testkit.conformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.google.common.base.Strings;
import com.google.protobuf.Message;
import io.github.csihealth.csi.RedactedText;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Calls a driver for one trial. It also inspects each result for secrets that the driver repeats,
 * and for signs that the user's setup lacks secrets or real mounts.
 */
final class DriverClient {

  /** Shorter secrets are not searched for, because a response may contain them by chance. */
  private static final int MIN_SECRET_LENGTH = 8;

  /** Matches an error that says that secrets are missing, for which gRPC has no status code. */
  private static final Pattern MENTIONS_SECRETS = Pattern.compile("(?i)secret|credential");

  /**
   * Texts that the mount checks produce for a path without a mount. The first is the reason of the
   * condition. The second is the error of {@code HealthService} while the health is still unknown,
   * because the driver may be mounting the path.
   */
  private static final List<String> SIGNS_OF_NO_MOUNT =
      List.of("MountMissing", "the driver reports only unknown conditions for volume");

  private final DriverConformance options;
  private final Map<String, String> secrets;

  /** The last error about missing secrets; null if there was none, or the user supplied secrets. */
  private @Nullable RpcResult<?> missingSecretsError;

  private boolean mayLackMount;

  DriverClient(DriverConformance options) {
    this.options = options;
    this.secrets = new HashMap<>(options.userSecrets());
  }

  /** Returns the secrets to send with each request that accepts them. */
  Map<String, String> secrets() {
    return Collections.unmodifiableMap(secrets);
  }

  /** Adds a secret to those of the user, for the rest of the trial. */
  void addSecret(String key, String value) {
    secrets.put(key, value);
  }

  /** Returns the text without the values of the secrets. */
  String redact(String text) {
    return RedactedText.withoutValues(secrets).apply(text);
  }

  /** Makes one RPC. A failure is returned, not thrown. */
  <Q, R extends Message> RpcResult<R> call(MethodDescriptor<Q, R> method, Q request) {
    String name = String.valueOf(method.getBareMethodName());
    var callOptions =
        CallOptions.DEFAULT.withDeadlineAfter(options.rpcTimeout().toNanos(), TimeUnit.NANOSECONDS);
    try {
      R response = ClientCalls.blockingUnaryCall(options.channel(), method, callOptions, request);
      // Search the serialized bytes, because the message's toString() escapes some characters.
      boolean hasSecret = containsSecret(response.toByteArray());
      recordSignsOfNoMount(asSearchableText(response.toByteArray()));
      return new RpcResult<>(name, response, hasSecret, Status.OK, new Metadata());
    } catch (StatusRuntimeException e) {
      return recordFailure(name, e);
    }
  }

  private <R> RpcResult<R> recordFailure(String method, StatusRuntimeException e) {
    String description = Strings.nullToEmpty(e.getStatus().getDescription());
    recordSignsOfNoMount(description);
    Metadata trailers = requireNonNullElse(e.getTrailers(), new Metadata());
    boolean hasSecret = containsSecret(description.getBytes(UTF_8));
    var result = new RpcResult<R>(method, /* response= */ null, hasSecret, e.getStatus(), trailers);
    boolean asksForSecrets = !hasSecret && MENTIONS_SECRETS.matcher(description).find();
    if (asksForSecrets && options.userSecrets().isEmpty()) {
      missingSecretsError = result;
    }
    return result;
  }

  private boolean containsSecret(byte[] bytes) {
    String text = asSearchableText(bytes);
    return secrets.entrySet().stream()
        .filter(entry -> RedactedText.isCredential(entry.getKey(), entry.getValue()))
        .map(Map.Entry::getValue)
        .filter(secret -> secret.length() >= MIN_SECRET_LENGTH)
        .anyMatch(secret -> text.contains(asSearchableText(secret.getBytes(UTF_8))));
  }

  /** Returns one character for each byte, so that {@link String#contains} finds byte sequences. */
  private static String asSearchableText(byte[] bytes) {
    return new String(bytes, ISO_8859_1);
  }

  private void recordSignsOfNoMount(String text) {
    mayLackMount |= SIGNS_OF_NO_MOUNT.stream().anyMatch(text::contains);
  }

  /** Returns a rule's detail, followed by advice if the driver may have checked a plain folder. */
  String withMountHint(String detail) {
    if (!mayLackMount) {
      return detail;
    }
    return detail
        + ". If the driver uses MountHealth: mount checks need real mounts, and a plain folder is"
        + " never healthy. Bind-mount the volume and run the test as root on Linux, or give the"
        + " driver another health source in this test";
  }

  /** Ends the rule as inconclusive if the driver has asked for secrets, and the user gave none. */
  void endRuleIfSecretsAreMissing() throws RuleEndedException {
    if (missingSecretsError != null) {
      throw RuleEndedException.inconclusive(
          missingSecretsError + " and requires secrets: pass them with secrets() (--secrets)");
    }
  }
}
