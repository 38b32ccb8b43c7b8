package io.github.csihealth.testkit.support;

import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * Evaluates {@link NeedsTools}. The folder may be envtest's, which has fewer and older programs.
 */
public final class ToolsCondition implements ExecutionCondition {
  /** Bypasses Surefire, which redirects the output of tests to files. */
  private static final PrintStream CONSOLE =
      new PrintStream(new FileOutputStream(FileDescriptor.err), true);

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    String folder = folder();
    Optional<String> problem =
        AnnotationSupport.findAnnotation(context.getElement(), NeedsTools.class)
            .flatMap(needs -> problem(folder, needs.value()));
    if (problem.isEmpty()) {
      return ConditionEvaluationResult.enabled("no tool is missing");
    }
    if (!folder.isEmpty()) {
      // Maven prints no reasons, and whoever sets the variable expects these tests to run.
      CONSOLE.println("Skipping " + context.getDisplayName() + ": " + problem.get());
    }
    return ConditionEvaluationResult.disabled(problem.get());
  }

  /** Skips the running test without this tool, if only the test can tell that it needs it. */
  public static void assume(String tool) {
    problem(folder(), tool).ifPresent(Assumptions::abort);
  }

  private static String folder() {
    return System.getenv().getOrDefault(KubeApiServer.ASSETS, "");
  }

  static Optional<String> problem(String folder, String... tools) {
    for (String tool : tools) {
      if (folder.isEmpty() || !isUsable(Path.of(folder, tool))) {
        return Optional.of(
            "$KUBEBUILDER_ASSETS has no supported %s. To build it: export KUBEBUILDER_ASSETS=$(.ci/build-tools %s)"
                .formatted(tool, String.join(" ", tools)));
      }
    }
    return Optional.empty();
  }

  private static boolean isUsable(Path tool) {
    return Files.isExecutable(tool)
        && (!tool.endsWith("kube-apiserver") || KubeApiServer.versionOf(tool).isPresent());
  }
}
