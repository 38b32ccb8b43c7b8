package io.github.csihealth.examples.monitor.cli;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --kubeconfig} flag of {@code run} and {@code node}. */
final class KubeconfigFlag {

  @Option(
      names = "--kubeconfig",
      description =
          "Path to a kubeconfig. Default: KUBECONFIG, ~/.kube/config, or the pod's service"
              + " account.")
  private @Nullable Path kubeconfig;

  /** Returns the path, or null if the flag is not set. */
  @Nullable Path path() {
    return kubeconfig;
  }
}
