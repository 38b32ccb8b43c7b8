package io.github.csihealth.examples.monitor.cli;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import com.google.common.collect.Iterables;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.node.NodeMetrics;
import io.github.csihealth.examples.monitor.node.lease.NodeReport;
import io.github.csihealth.examples.monitor.telemetry.HttpPages;
import io.github.csihealth.examples.monitor.telemetry.Metrics;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.runtime.Metric;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * What operators rely on stays: the program has all that the list has, and the list is complete.
 */
class ReleasedNamesTest {

  private static final Path LIST = Path.of("../../docs/api/health-monitor.txt");

  private static final String GONE =
      " is gone, but was released: bring it back, or keep it working beside the new name"
          + " (CONTRIBUTING.md, \"Nothing breaks\")";

  private static final String NEW =
      " is new: add it to docs/api/health-monitor.txt with mvn -pl examples/health-monitor -am test"
          + " -Dapi.update -Dtest=ReleasedNamesTest -Dsurefire.failIfNoSpecifiedTests=false";

  private static final Pattern FIELD = Pattern.compile("\\{(.+?)}");

  /** Lines by the heading above them. */
  private final SetMultimap<String, String> program = emptyList();

  private static SetMultimap<String, String> emptyList() {
    return MultimapBuilder.linkedHashKeys().treeSetValues().build();
  }

  @Test
  void whatIsReleasedStaysAndWhatIsNewIsListed() throws IOException {
    addCommands();
    addExitCodes();
    addMetricsAndPages();
    addEvents();
    addEventsOfNodes();
    addLeases();
    addDeployFiles();

    List<String> sections = Splitter.on("\n\n").splitToList(Files.readString(LIST).strip());
    SetMultimap<String, String> released = emptyList();
    for (String section : sections.subList(1, sections.size())) {
      List<String> lines = section.lines().map(String::strip).toList();
      released.putAll(lines.get(0), lines.subList(1, lines.size()));
    }
    if (Boolean.getBoolean("api.update")) {
      released.putAll(program); // What is gone stays in the list: only people remove it.
      Files.writeString(LIST, sections.get(0) + "\n" + text(released));
    }
    assertThat(
            Stream.concat(
                difference(released, program).map(line -> line + GONE),
                difference(program, released).map(line -> line + NEW)))
        .isEmpty();
  }

  private static Stream<String> difference(
      SetMultimap<String, String> list, SetMultimap<String, String> other) {
    return Sets.difference(list.entries(), other.entries()).stream()
        .map(line -> line.getKey() + ": " + line.getValue().replaceAll(" +", " "));
  }

  private static String text(SetMultimap<String, String> list) {
    return list.asMap().entrySet().stream()
        .map(section -> "\n" + section.getKey() + "\n  " + String.join("\n  ", section.getValue()))
        .collect(joining("\n", "", "\n"));
  }

  private void addCommands() {
    var main = new CommandLine(MainCommand.class);
    addFlags("health-monitor", main);
    main.getSubcommands().forEach((name, command) -> addFlags("health-monitor " + name, command));
  }

  private void addFlags(String command, CommandLine commandLine) {
    for (OptionSpec option : commandLine.getCommandSpec().options()) {
      for (String name : option.names()) {
        if (RunCommand.IGNORED.contains(name)) {
          program.put(command + " ignores", name);
          continue;
        }
        for (String value : values(option)) {
          String defaultValue = Strings.nullToEmpty(option.defaultValue());
          String variable = MainCommand.environmentVariableOf(option).orElse("");
          String line = "%-43s %-15s %s".formatted(name + value, defaultValue, variable);
          program.put(command, line.strip());
        }
      }
    }
  }

  private static Iterable<String> values(OptionSpec option) {
    if (option.arity().max() == 0) {
      return List.of("");
    }
    if (option.arity().min() == 0) {
      return List.of("[=" + option.fallbackValue() + "]");
    }
    return option.completionCandidates() == null
        ? List.of("=<value>")
        : Iterables.transform(option.completionCandidates(), value -> "=" + value);
  }

  private void addExitCodes() {
    for (Code code : Code.values()) {
      String meaning = Ascii.toLowerCase(code.name()).replace('_', ' ');
      program.put("Exit codes", String.format(Locale.ROOT, "%02d %s", code.number, meaning));
    }
  }

  private void addMetricsAndPages() throws IOException {
    var metrics = new Metrics();
    try (var server = InMemoryApiServer.start();
        var driver = FakeDriver.start();
        var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()))) {
      server.boundClaim("shop", "data", driver.name(), "vol-1");
      server.boundClaim("shop", "deleted", driver.name(), "vol-2");
      driver.setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", ""));
      try (var monitor =
          HealthMonitor.builder(connection.api(), driver.name())
              .source(
                  CsiSource.of(driver.channel())
                      .withPoller(poller -> poller.withCentralController(true)))
              .interval(Duration.ofMillis(10))
              .start()) {
        metrics.bindTo(monitor);
        eventually(
            "each metric has a series",
            () -> metrics.registry().scrape().size() == Metric.values().length);
        addMetricsAndPages(metrics);
      }
    }
  }

  private void addMetricsAndPages(Metrics metrics) throws IOException {
    metrics.registry().register(nodeMetrics());
    var all = metrics.registry().scrape();
    assertThat(all)
        .as("a metric without a series does not show its labels: make one here")
        .noneMatch(metric -> metric.getDataPoints().isEmpty());
    String type = "";
    for (String line : PrometheusTextFormatWriter.create().toDebugString(all).lines().toList()) {
      if (line.startsWith("# TYPE ")) {
        type = line.substring(line.lastIndexOf(' ') + 1);
      } else if (!line.startsWith("#")) {
        program.put("Metrics", line.replaceAll("=\"[^\"]*\"| \\S+$", "") + " (" + type + ")");
      }
    }
    var run = new CommandLine(RunCommand.class).getCommandSpec();
    String path = run.findOption("--metrics-path").defaultValue();
    var ok = new ProbeResult(true, "ok");
    program.putAll(
        "HTTP pages", HttpPages.pages(path, metrics.registry(), () -> ok, () -> ok).keySet());
  }

  private static NodeMetrics nodeMetrics() throws IOException {
    var controller = NodeHealthController.builder("node").build();
    try (var server = InMemoryApiServer.start()) {
      var pod = server.runPod("shop", "web", "node", "data");
      controller.observePod(new JsonMapper().readTree(server.list("pods").get(0)));
      controller.reportStorage(
          "driver",
          StorageHealthReport.of(
              new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", "")),
          Instant.EPOCH);
      var metrics = new NodeMetrics("node", controller, () -> Map.of("driver", true), () -> true);
      metrics.recordRound(
          List.of(
              new NodeMetrics.Volume(
                  pod,
                  pod.volumes().get(0),
                  "driver",
                  VolumeHealthReport.UNKNOWN.unknownConditions())));
      return metrics;
    }
  }

  private void addEvents() {
    String driver = "disk.csi.example.com";
    var controller = ClaimHealthController.forDriver(driver);
    controller.observe(
        new Claim("shop", "data", "uid", "1", "pv", true, VolumeHealthStatus.ABSENT, List.of()));
    controller.observe(
        new PersistentVolume("pv", driver, "vol", "uid", true, Set.of(), VolumeMode.FILESYSTEM));
    for (Runnable report :
        List.<Runnable>of(
            () ->
                controller.report(
                    "vol",
                    VolumeHealthReport.of(VolumeHealthCondition.abnormal("")),
                    Instant.EPOCH),
            () -> controller.report("vol", VolumeHealthReport.HEALTHY, Instant.EPOCH),
            () -> controller.report("vol", VolumeHealthReport.UNKNOWN, Instant.EPOCH),
            () -> controller.reportMissing(List.of("vol"), Instant.EPOCH))) {
      report.run();
      controller.sendDue(request -> addEvent(request, "for driver " + driver), () -> Instant.EPOCH);
    }
  }

  private void addEventsOfNodes() {
    var controller = NodeHealthController.builder("node").storageEvents(true).build();
    var slow = new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", "");
    for (var report : List.of(StorageHealthReport.of(slow), StorageHealthReport.HEALTHY)) {
      controller.reportStorage("driver", report, Instant.EPOCH);
      controller.sendDue(request -> addEvent(request, "for the node agent"), () -> Instant.EPOCH);
    }
  }

  private ApiAnswer addEvent(ControllerRequest request, String sender) throws IOException {
    if (request.method().equals("POST")) {
      JsonNode event = new JsonMapper().readTree(request.body());
      program.put("Events", describe(event, "{reason} ({type})"));
      program.put("Events", describe(event, "from {source/component} (" + sender + ")"));
    }
    return new ApiAnswer(200, Map.of(), request.body());
  }

  private void addLeases() {
    for (String driver : List.of("disk.csi.example.com", "Disk_1.example.com")) {
      program.put(
          "Leases", LeaderElection.defaultLeaseName(driver) + " (for driver " + driver + ")");
      program.put(
          "Leases", Heartbeat.leaseName(driver, "") + " (heartbeat of driver " + driver + ")");
    }
    program.put("Leases", NodeReport.LEASE_PREFIX + "node-1 (for the agent on node-1)");
  }

  private void addDeployFiles() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("deploy"))) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        if (file.endsWith("README.md")) {
          continue; // The index is no manifest.
        }
        String name = file.toString().replace(File.separatorChar, '/');
        if (Files.readString(file).startsWith("#!")) {
          program.put(name, "script");
          continue;
        }
        var yaml = new Load(LoadSettings.builder().build());
        for (Object document : yaml.loadAllFromString(Files.readString(file))) {
          addParts(name, new JsonMapper().valueToTree(document));
        }
        assertThat(program.keySet()).as("files with parts that are known here").contains(name);
      }
    }
  }

  /** Adds what others may refer to in an object, in alerts or in a dashboard. */
  private void addParts(String file, JsonNode document) {
    if (document.has("kind")) {
      program.put(file, describe(document, "{kind} {metadata/name}"));
    }
    if (document.has("runtimeConfig")) {
      program.put(file, describe(document, "Helm plugin {name}"));
    }
    for (JsonNode operation : document) {
      if (operation.has("op") && operation.path("value").isValueNode()) {
        program.put(file, describe(operation, "sets {path} to {value}"));
      }
    }
    Map.of(
            "image", "container {name} of image {image}",
            "containerPort", "port {containerPort} {name}",
            "mountPath", "volume {name} on {mountPath}",
            "alert", "alert {alert} ({labels/severity})",
            "panels", "dashboard {uid}",
            "gridPos", "panel {title}")
        .forEach(
            (field, form) ->
                document
                    .findParents(field)
                    .forEach(part -> program.put(file, describe(part, form))));
    for (JsonNode flags : document.findValues("args")) {
      flags.forEach(flag -> program.put(file, "flag " + flag.asText()));
    }
    for (JsonNode rule : document.path("rules")) {
      addPermissions(file, document.path("kind").asText(), rule);
    }
  }

  private void addPermissions(String file, String role, JsonNode rule) {
    for (JsonNode group : rule.path("apiGroups")) {
      for (JsonNode resource : rule.path("resources")) {
        String name = resource.asText() + (group.asText().isEmpty() ? "" : "." + group.asText());
        for (JsonNode verb : rule.path("verbs")) {
          program.put(file, "permission to %s %s (%s)".formatted(verb.asText(), name, role));
        }
      }
    }
  }

  private static String describe(JsonNode part, String form) {
    return FIELD
        .matcher(form)
        .replaceAll(field -> Matcher.quoteReplacement(part.at("/" + field.group(1)).asText()))
        .strip();
  }
}
