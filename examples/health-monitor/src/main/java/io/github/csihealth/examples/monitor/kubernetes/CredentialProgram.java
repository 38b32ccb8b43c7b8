package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.ExitException.Code;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;

/**
 * A program that a kubeconfig names to get credentials, as those of cloud providers do: a <a
 * href="https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins">credential
 * plugin</a> of kubectl. fabric8 would take what it says on standard error for a part of its
 * answer.
 */
final class CredentialProgram {

  private static final String REQUEST =
      "{\"apiVersion\": \"%s\", \"kind\": \"ExecCredential\", \"spec\": {\"interactive\": false}}";

  private CredentialProgram() {}

  /**
   * Runs it.
   *
   * @param exec the part of the kubeconfig that names it
   * @return the status of its answer, such as a token
   */
  static JsonNode run(JsonNode exec) throws ExitException {
    var command = new ArrayList<>(List.of(exec.path("command").asText()));
    exec.path("args").forEach(argument -> command.add(argument.asText()));
    var program = new ProcessBuilder(command).redirectError(Redirect.DISCARD);
    exec.path("env")
        .forEach(
            variable ->
                program
                    .environment()
                    .put(variable.path("name").asText(), variable.path("value").asText()));
    String version = exec.path("apiVersion").asText();
    program.environment().put("KUBERNETES_EXEC_INFO", REQUEST.formatted(version));
    String problem;
    try {
      Process process = program.start();
      process.getOutputStream().close();
      String answer = new String(process.getInputStream().readAllBytes(), UTF_8);
      int code = process.onExit().join().exitValue();
      JsonNode status = code == 0 ? parse(answer) : MissingNode.getInstance();
      if (status.isObject()) {
        return status;
      }
      problem = "gave none (exit code %d): run it to see why".formatted(code);
    } catch (IOException e) {
      problem = "cannot be run: " + exec.path("installHint").asText("is it installed?");
    }
    throw new ExitException(
        Code.NO_PERMISSION,
        "the program '%s', which --kubeconfig names for credentials, %s"
            .formatted(command.get(0), problem));
  }

  private static JsonNode parse(String answer) {
    try {
      return Kubeconfig.parse(answer).path("status");
    } catch (RuntimeException e) {
      return MissingNode.getInstance(); // The message may quote credentials.
    }
  }
}
