package io.github.csihealth.examples.monitor.kubernetes;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Strings;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The connection flags of kubectl, as a picocli mixin. They override the kubeconfig. */
public final class ConnectionFlags {

  /** The value of --request-timeout. Zero means no timeout. */
  public record RequestTimeout(Duration value) {}

  @Option(
      names = "--context",
      defaultValue = "",
      description = "Kubeconfig context to use. Default: the current context.")
  private String context = "";

  @Option(
      names = "--cluster",
      defaultValue = "",
      description = "Kubeconfig cluster to use. Default: the context's cluster.")
  private String cluster = "";

  @Option(
      names = "--user",
      defaultValue = "",
      description = "Kubeconfig user to use. Default: the context's user.")
  private String user = "";

  @Option(
      names = "--as",
      defaultValue = "",
      paramLabel = "<user>",
      description = "User or service account to impersonate. Default: as in the kubeconfig.")
  private String as = "";

  @Option(
      names = "--as-group",
      paramLabel = "<group>",
      description =
          "Group to impersonate; repeatable. Requires --as. Default: as in the kubeconfig.")
  private @Nullable List<String> asGroups;

  @Option(
      names = "--request-timeout",
      paramLabel = "<duration>",
      description =
          "How long to wait for each response of the API server, and for a credential plugin outside"
              + " a terminal, such as 5s or 2m; 0 disables the timeout. Default: 30s for lists and"
              + " watches, 1m for a plugin, otherwise 10s.")
  @Nullable RequestTimeout requestTimeout;

  private boolean isPersonal = true;

  /** Returns the settings of the sidecar and the node agent, which do not have these flags. */
  static ConnectionFlags forService() {
    var flags = new ConnectionFlags();
    flags.isPersonal = false;
    return flags;
  }

  /**
   * Whether the kubeconfig belongs to a user who also uses it with kubectl, rather than to a
   * service.
   */
  boolean isPersonal() {
    return isPersonal;
  }

  /** Returns the value of --context, if it is set. */
  Optional<String> contextName() {
    return context.isEmpty() ? Optional.empty() : Optional.of(context);
  }

  /** Applies the flags to a {@code context} entry of a kubeconfig. */
  void overrideContext(ObjectNode entry) {
    override(entry, "cluster", cluster);
    override(entry, "user", user);
  }

  /** Whether a flag names an entry of the kubeconfig. */
  boolean selectsFromKubeconfig() {
    return !context.isEmpty() || !cluster.isEmpty() || !user.isEmpty();
  }

  /** Applies impersonation, which also works with a service account. */
  void applyImpersonation(Config config) throws ExitException {
    if (!as.isEmpty()) {
      config.setImpersonateUsername(as);
    }
    if (asGroups != null) {
      if (Strings.isNullOrEmpty(config.getImpersonateUsername())) {
        throw new ExitException(Code.USAGE, "--as-group requires --as");
      }
      config.setImpersonateGroups(asGroups.toArray(String[]::new));
    }
  }

  /**
   * Returns the value of --request-timeout, if it is set, within the range that fabric8 takes: a
   * positive {@code int} of milliseconds.
   */
  Optional<Duration> timeout() {
    if (requestTimeout == null) {
      return Optional.empty();
    }
    Duration value = requestTimeout.value();
    if (value.isZero()) { // No timeout, so use the longest possible one.
      return Optional.of(Duration.ofMillis(Integer.MAX_VALUE));
    }
    return Optional.of(Duration.ofMillis(Math.clamp(value.toMillis(), 1, Integer.MAX_VALUE)));
  }

  private static void override(ObjectNode entry, String field, String value) {
    if (!value.isEmpty()) {
      entry.put(field, value);
    }
  }
}
