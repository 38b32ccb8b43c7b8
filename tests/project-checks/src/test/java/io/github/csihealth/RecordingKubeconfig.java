package io.github.csihealth;

import static java.nio.file.StandardOpenOption.APPEND;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs a command as on a machine that has a cluster, and fails if the command uses that cluster.
 * The kubeconfig's credential plugin and its server record each use.
 *
 * <p>{@code .ci/run} starts this file from source, so it can use only the JDK.
 */
final class RecordingKubeconfig {

  private static final String KUBECONFIG =
      """
      apiVersion: v1
      kind: Config
      current-context: recording
      contexts:
        - name: recording
          context: {cluster: recording, user: recording}
      clusters:
        - name: recording
          cluster: {server: "https://127.0.0.1:%s"}
      users:
        - name: recording
          user:
            exec:
              apiVersion: client.authentication.k8s.io/v1beta1
              command: "%s"
      """;

  private static final String PLUGIN =
      """
      #!/bin/sh
      echo "the credential plugin was run in $PWD" >>"$(dirname "$0")/uses"
      exit 1
      """;

  private RecordingKubeconfig() {}

  public static void main(String[] command) throws IOException, InterruptedException {
    Path folder = Files.createTempDirectory("recording-kubeconfig");
    Path uses = Files.createFile(folder.resolve("uses"));
    Path plugin = Files.writeString(folder.resolve("plugin"), PLUGIN);
    Path kubeconfig = folder.resolve("kubeconfig");
    // They are deleted in reverse order.
    List.of(folder, uses, plugin, kubeconfig).forEach(path -> path.toFile().deleteOnExit());
    if (!plugin.toFile().setExecutable(true)) {
      throw new IOException("cannot make " + plugin + " executable");
    }

    int exitCode;
    try (var server = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))) {
      new Thread(() -> recordConnections(server, uses)).start();
      String port = String.valueOf(server.getLocalPort());
      Files.writeString(kubeconfig, KUBECONFIG.formatted(port, plugin));
      var process = new ProcessBuilder(command).inheritIO();
      process
          .environment()
          .putAll(
              Map.of(
                  "KUBECONFIG",
                  kubeconfig.toString(),
                  // A pod has these two, and they lead a client to use its service account.
                  "KUBERNETES_SERVICE_HOST",
                  "127.0.0.1",
                  "KUBERNETES_SERVICE_PORT",
                  port));
      exitCode = process.start().waitFor();
    }

    List<String> recorded = Files.readAllLines(uses);
    if (!recorded.isEmpty()) {
      System.err.println("A test used the machine's cluster. Give it a kubeconfig of its own.");
      recorded.stream().distinct().forEach(System.err::println);
      System.exit(1);
    }
    System.exit(exitCode);
  }

  private static void recordConnections(ServerSocket server, Path uses) {
    while (!server.isClosed()) {
      try {
        Socket connection = server.accept();
        Files.writeString(uses, "the API server got a connection\n", APPEND);
        connection.close();
      } catch (IOException e) {
        if (!server.isClosed()) {
          throw new IllegalStateException(e);
        }
      }
    }
  }
}
