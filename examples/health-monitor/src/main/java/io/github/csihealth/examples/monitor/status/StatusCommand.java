package io.github.csihealth.examples.monitor.status;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.github.csihealth.examples.monitor.kubernetes.Cluster;
import io.github.csihealth.examples.monitor.kubernetes.ClusterObjects;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.ExitException.Code;
import io.github.csihealth.examples.monitor.telemetry.Version;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints the health that a cluster stores, or that a file of one has. */
@Command(
    name = "status",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    sortOptions = false,
    description = {
      "Prints what is wrong with the claims, pods and nodes of a cluster, the worst first.",
      "FROM is the place where that is stored, or the node that says it. Long messages are cut:"
          + " json and yaml have all of them.",
      "Needs the right to list persistentvolumeclaims, pods and csinodes.storage.k8s.io. If one of"
          + " them is missing, the others are shown, and the exit code is 9.",
      "If you have no access to the cluster, ask for a file and read it with --filename:",
      "  kubectl get pvc,pods,csinodes -A -o json > cluster.json"
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class StatusCommand implements Callable<Integer> {

  /** The form of the output. */
  enum Output {
    table,
    json,
    yaml
  }

  @Option(names = "--kubeconfig", description = "Kubeconfig of the cluster. Default: as for run.")
  private @Nullable Path kubeconfig;

  @Option(
      names = {"--filename", "-f"},
      description = "Read a file from kubectl in place of a cluster; - is the standard input.")
  private @Nullable String filename;

  @Option(
      names = {"--namespace", "-n"},
      defaultValue = "",
      description = "Only the claims and pods of this namespace. Default: all, and the nodes.")
  private String namespace;

  @Option(
      names = {"--output", "-o"},
      defaultValue = "table",
      description = "${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
  private Output output;

  @Option(
      names = {"--watch", "-w"},
      description =
          "Go on, and print all again when something changes, until interrupted. This needs the"
              + " right to watch, too.")
  private boolean watch;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws ExitException, InterruptedException {
    if (filename != null) {
      if (watch) {
        throw new ExitException(Code.USAGE, "--watch needs a cluster, and no --filename");
      }
      var saved = SavedObjects.read(filename);
      if (!namespace.isEmpty()) {
        saved.remove("CSINode");
        saved.replaceAll((kind, all) -> all.stream().filter(this::isInNamespace).toList());
      }
      print(saved, conditions(saved));
      return 0;
    }
    try (var client = Cluster.client(kubeconfig);
        var cluster = new ClusterObjects(client, namespace, watch)) {
      List<Map<String, String>> printed = null;
      do {
        var objects = cluster.now();
        var conditions = conditions(objects);
        if (!conditions.equals(printed)) {
          print(objects, conditions);
          printed = conditions;
          cluster.refusals().forEach(refusal -> warn("not all is shown: " + refusal));
        }
        Thread.sleep(watch ? 1000 : 0);
      } while (watch);
      return cluster.refusals().isEmpty() ? 0 : Code.NO_PERMISSION.number;
    }
  }

  private boolean isInNamespace(JsonNode object) {
    return object.at("/metadata/namespace").asText().equals(namespace);
  }

  private void warn(String message) {
    spec.commandLine().getErr().println("error: " + message);
  }

  /** All conditions, the oldest first. */
  private static List<Map<String, String>> conditions(Map<String, List<JsonNode>> objects) {
    return objects.values().stream()
        .flatMap(List::stream)
        .flatMap(object -> StoredConditions.of(object).stream())
        .sorted(comparing(condition -> condition.getOrDefault("lastTransitionTime", "~")))
        .toList();
  }

  private void print(Map<String, List<JsonNode>> objects, List<Map<String, String>> conditions) {
    var out = spec.commandLine().getOut();
    if (output == Output.table) {
      StatusTable.of(conditions).forEach(out::println);
      out.println(
          objects.entrySet().stream()
              .map(all -> all.getValue().size() + " " + all.getKey())
              .collect(joining(", ", conditions.size() + " conditions in ", "")));
    } else {
      var json = new KubernetesSerialization();
      var items = Map.of("items", conditions);
      out.println(output == Output.json ? json.asJson(items) : json.asYaml(items));
    }
    out.flush();
  }
}
