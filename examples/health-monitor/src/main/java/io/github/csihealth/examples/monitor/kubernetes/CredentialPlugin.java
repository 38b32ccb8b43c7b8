package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Suppliers;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Runs <a
 * href="https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins">credential
 * plugins</a> as kubectl does, but with a timeout. fabric8 would parse their standard error as part
 * of the response.
 */
final class CredentialPlugin {

  static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(1);

  /** In a terminal, a user may be typing a password or logging in with a browser. */
  private static final Duration LOGIN_TIMEOUT = Duration.ofMinutes(5);

  private static final int MAX_OUTPUT_BYTES = 1024 * 1024;
  private static final Supplier<Boolean> HAS_TERMINAL =
      Suppliers.memoize(CredentialPlugin::isStdinATerminal);

  /** The plugins that are running, which a shutdown hook kills. */
  private static final Set<Process> RUNNING = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> RUNNING.forEach(CredentialPlugin::kill)));
  }

  private final JsonNode exec;
  private final JsonNode cluster;

  /** Takes the user's {@code exec} entry and the {@code cluster} entry of a kubeconfig. */
  CredentialPlugin(JsonNode exec, JsonNode cluster) {
    this.exec = exec;
    this.cluster = cluster;
  }

  /**
   * Runs the plugin, and returns the validated {@code status} of its ExecCredential.
   *
   * @param timeout applies unless standard input is a terminal
   */
  JsonNode run(Duration timeout) throws ExitException {
    Process process = start();
    RUNNING.add(process);
    Duration limit = HAS_TERMINAL.get() ? LOGIN_TIMEOUT : timeout;
    var output = new FutureTask<>(() -> readOutput(process));
    var reader = new Thread(output, "credential-plugin");
    reader.setDaemon(true);
    reader.start();
    try {
      String response = output.get(limit.toMillis(), MILLISECONDS);
      if (process.exitValue() != 0) {
        throw failure("failed with exit code " + process.exitValue());
      }
      return parseStatus(response);
    } catch (TimeoutException e) {
      throw failure("timed out after %d ms: run it by hand to see why".formatted(limit.toMillis()));
    } catch (ExecutionException e) {
      throw failure("printed more than 1 MiB, or its output cannot be read");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw failure("was interrupted");
    } finally {
      kill(process);
      RUNNING.remove(process);
    }
  }

  private Process start() throws ExitException {
    boolean isInteractive = isInteractive();
    var command = new ArrayList<>(List.of(exec.path("command").asText()));
    exec.path("args").forEach(argument -> command.add(argument.asText()));
    var builder =
        new ProcessBuilder(command)
            .redirectError(Redirect.INHERIT)
            .redirectInput(isInteractive ? Redirect.INHERIT : Redirect.PIPE);
    for (JsonNode variable : exec.path("env")) {
      builder.environment().put(variable.path("name").asText(), variable.path("value").asText());
    }
    builder.environment().put("KUBERNETES_EXEC_INFO", execInfo(isInteractive).toString());
    try {
      return builder.start();
    } catch (IOException e) {
      throw failure(
          "cannot be started: "
              + exec.path("installHint").asText("check that it is installed and executable"));
    }
  }

  private boolean isInteractive() throws ExitException {
    String mode = exec.path("interactiveMode").asText();
    if (!List.of("", "Never", "IfAvailable", "Always").contains(mode)) {
      throw failure("has an invalid interactiveMode: use Never, IfAvailable or Always");
    }
    if (mode.equals("Always") && !HAS_TERMINAL.get()) {
      throw failure("has interactiveMode Always, but standard input is not a terminal");
    }
    return !mode.equals("Never") && HAS_TERMINAL.get();
  }

  /**
   * Whether standard input is a terminal. {@link System#console} is not enough: it is null even if
   * only standard output is redirected.
   */
  @SuppressWarnings("SystemConsoleNull") // Only the fallback, for systems without test(1).
  private static boolean isStdinATerminal() {
    try {
      var test = new ProcessBuilder("test", "-t", "0").redirectInput(Redirect.INHERIT);
      return test.start().onExit().join().exitValue() == 0;
    } catch (IOException e) {
      return System.console() != null;
    }
  }

  private JsonNode execInfo(boolean isInteractive) throws ExitException {
    ObjectNode info = JsonNodeFactory.instance.objectNode();
    info.put("kind", "ExecCredential").put("apiVersion", exec.path("apiVersion").asText());
    ObjectNode spec = info.putObject("spec");
    if (exec.path("provideClusterInfo").asBoolean()) {
      spec.set("cluster", clusterInfo());
    }
    spec.put("interactive", isInteractive);
    return info;
  }

  private JsonNode clusterInfo() throws ExitException {
    ObjectNode info = cluster.deepCopy();
    info.retain(
        "server",
        "tls-server-name",
        "insecure-skip-tls-verify",
        "certificate-authority-data",
        "proxy-url",
        "disable-compression");
    String caFile = cluster.path("certificate-authority").asText();
    if (!caFile.isEmpty() && info.path("certificate-authority-data").asText().isEmpty()) {
      try {
        info.put("certificate-authority-data", Files.readAllBytes(Path.of(caFile)));
      } catch (IOException e) {
        throw new ExitException(
            Code.USAGE, "cannot read the kubeconfig's certificate-authority " + caFile);
      }
    }
    for (JsonNode extension : cluster.path("extensions")) {
      if (extension.path("name").asText().equals("client.authentication.k8s.io/exec")) {
        info.set("config", extension.get("extension"));
      }
    }
    return info;
  }

  /** Reads the standard output of the process, and waits for it to exit. */
  private static String readOutput(Process process) throws IOException, InterruptedException {
    process.getOutputStream().close();
    try (var stdout = process.getInputStream()) {
      byte[] output = stdout.readNBytes(MAX_OUTPUT_BYTES + 1);
      if (output.length > MAX_OUTPUT_BYTES) {
        throw new IOException("too much output");
      }
      process.waitFor();
      return new String(output, UTF_8);
    }
  }

  /** Kills the process and its descendants. Does nothing if it has exited. */
  private static void kill(Process process) {
    if (process.isAlive()) {
      List<ProcessHandle> descendants = process.descendants().toList();
      process.toHandle().destroyForcibly();
      descendants.forEach(ProcessHandle::destroyForcibly);
    }
  }

  private JsonNode parseStatus(String response) throws ExitException {
    JsonNode status;
    try {
      status = KubectlYaml.parse("the output", response).path("status");
      if (status.has("expirationTimestamp")) {
        var _ = Instant.parse(status.get("expirationTimestamp").asText());
      }
    } catch (RuntimeException e) {
      throw failure("did not print a valid ExecCredential"); // The cause may quote credentials.
    }
    boolean hasCertificate = !status.path("clientCertificateData").asText().isEmpty();
    boolean hasKey = !status.path("clientKeyData").asText().isEmpty();
    boolean hasToken = !status.path("token").asText().isEmpty();
    boolean hasIncompletePair = hasCertificate != hasKey;
    boolean hasCredentials = hasCertificate || hasToken;
    if (hasIncompletePair || !hasCredentials) {
      throw failure("must return a token, or both a client certificate and its key");
    }
    return status;
  }

  private ExitException failure(String problem) {
    return new ExitException(
        Code.NO_PERMISSION,
        "the kubeconfig's credential plugin '%s' %s"
            .formatted(exec.path("command").asText(), problem));
  }
}
