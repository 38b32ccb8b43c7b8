package io.github.csihealth.examples.monitor.status;

import static io.github.csihealth.examples.monitor.Permissions.forbid;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.Iterables;
import com.google.common.collect.Streams;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.examples.monitor.Gateway;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Conditions;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import picocli.CommandLine;

/** What {@code status} prints in each format, from a cluster or a file, and how it fails. */
@Timeout(600)
class StatusCommandTest {

  private static final String CLAIMS = "persistentvolumeclaims";

  private static final String INCOMPLETE = "; incomplete, see the gaps above";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @TempDir private Path folder;

  @BeforeEach
  void createObjects() {
    createUnhealthyPvc("orders", "Inaccessible", "2026-01-01T00:00:00Z");
    createUnhealthyPvc("old", "Degraded", "2020-01-01T00:00:00Z");
    server.boundClaim("other", "quiet", "disk.example.com", "vol-quiet");
    createDegradedPod("web", "Running");
    // A pod that has completed is counted, but its health is not shown.
    createDegradedPod("job", "Succeeded");
    server.create(
        """
        {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": "node-1"},
         "spec": {"drivers": [{"name": "disk.example.com", "nodeID": "1"}]},
         "status": {"storageHealth": [
           {"name": "disk.example.com", "healthConditions": [
             {"status": "StorageDegraded", "reason": "PathLost", "accessMode": "ReadWriteMany"}]},
           {"name": "gone.example.com", "healthConditions": [
             {"status": "StorageDegraded", "reason": "Old"}]}]}}\
        """);
  }

  private void createUnhealthyPvc(String name, String status, String time) {
    server.boundClaim("shop", name, "disk.example.com", "vol-" + name);
    server.patchStatus(
        CLAIMS, "shop", name, "{\"status\":{\"healthStatus\":" + health(status, time) + "}}");
  }

  /** The message has an escape sequence and a line break, which the table must not print. */
  private static String health(String status, String time) {
    return """
    {"lastTransitionTime": "%s", "healthConditions": [
      {"status": "%s", "reason": "Because", "message": "one\\u001b[31m\\ntwo"}]}\
    """
        .formatted(time, status);
  }

  private void createDegradedPod(String name, String phase) {
    server.create(
        """
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "shop", "name": "%s"},
         "spec": {"containers": [{"name": "c", "image": "i"}], "volumes": [{"name": "data",
           "persistentVolumeClaim": {"claimName": "orders"}}]},
         "status": {"phase": "%s", "volumeHealth": [%s]}}\
        """
            .formatted(
                name,
                phase,
                health("Degraded", "2025-01-01T00:00:00Z")
                    .replaceFirst("\\{", "{\"name\": \"data\", ")));
  }

  private Program status(String... flags) {
    return Program.status(server.kubeconfig(), flags);
  }

  /** Returns the lines of the first table, and the last line. */
  private static Stream<String> conditionsAndSummary(Program status) {
    return Stream.concat(
        status.out().lines().takeWhile(line -> !line.isEmpty()),
        Streams.findLast(status.out().lines()).stream());
  }

  @Test
  void theWorstConditionsComeFirst() throws Exception {
    assertThat(
            conditionsAndSummary(status())
                // The names of PVs and the ages vary.
                .map(line ->
                    line.replaceAll("pvc-\\S+", "pvc")
                        .replaceAll(" +", " ")
                        .replaceAll(" \\d+d ", " days ")))
        .containsExactly(
            "KIND NAMESPACE NAME VOLUME/DRIVER STATUS REASON FROM AGE MESSAGE",
            "PersistentVolumeClaim shop orders pvc Inaccessible Because status days one [31m two",
            "PersistentVolumeClaim shop old pvc Degraded Because status days one [31m two",
            "Pod shop web data Degraded Because status days one [31m two",
            "CSINode <none> node-1 disk.example.com StorageDegraded PathLost status <none> <none>",
            "4 conditions in 3 PersistentVolumeClaims, 2 Pods, 1 CSINode" + INCOMPLETE);
  }

  /** Later versions may also store that a volume is healthy, and statuses that are not known. */
  @Test
  void healthyIsNotACondition() throws Exception {
    String json =
        """
        {"kind": "Pod", "metadata": {"name": "web"}, "status": {"phase": "Running",
          "volumeStatuses": [
            {"name": "a", "healthStatus": {"healthConditions": [
              {"status": "Healthy", "reason": "VolumeHealthy"}]}},
            {"name": "b", "healthStatus": {"healthConditions": [
              {"status": "Unknown", "reason": "NewThing"}]}}]}}\
        """;
    assertThat(Conditions.storedIn(Pod.parse(json)))
        .map(Condition::fields)
        .containsExactly(
            Map.of(
                "kind",
                "Pod",
                "name",
                "web",
                "volume",
                "b",
                "status",
                "Unknown",
                "reason",
                "NewThing",
                "place",
                "status"));
  }

  @Test
  void healthInAnnotationsIsShownWithItsPlace() throws Exception {
    server.create(
        """
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
         "metadata": {"namespace": "cloud", "name": "data", "uid": "uid-1", "annotations": {
           "csihealth.github.io/health":
             "{\\"healthConditions\\": [{\\"status\\": \\"DataLoss\\", \\"reason\\": \\"Gone\\"}]}",
           "csihealth.github.io/health-claim-uid": "uid-1",
           "volumehealth.storage.kubernetes.io/health": "inaccessible",
           "csiaddons.openshift.io/volumehealth.uid-7":
             "{\\"state\\": \\"unhealthy\\", \\"node\\": \\"node-7\\"}",
           "csiaddons.openshift.io/volumehealth.uid-8":
             "{\\"state\\": \\"healthy\\", \\"node\\": \\"node-8\\"}"}},
         "spec": {"volumeName": "pv-1"}}\
        """);
    assertThat(conditionsAndSummary(status("-n", "cloud")).map(line -> line.replaceAll(" +", " ")))
        .containsExactly(
            "KIND NAMESPACE NAME VOLUME/DRIVER STATUS REASON FROM AGE MESSAGE",
            "PersistentVolumeClaim cloud data pv-1 DataLoss Gone annotation <none> <none>",
            "PersistentVolumeClaim cloud data pv-1 Inaccessible VolumeInaccessible vsphere <none>"
                + " <none>",
            "PersistentVolumeClaim cloud data pv-1 Degraded VolumeConditionAbnormal node-7 <none>"
                + " <none>",
            "3 conditions in 1 PersistentVolumeClaim, 0 Pods");
    var items = new JsonMapper().readTree(status("-n", "cloud", "-o", "json").out()).path("items");
    assertThat(items.findValuesAsText("place"))
        .containsExactly("annotation", "vsphere", "csi-addons");
    assertThat(items.findValuesAsText("node")).containsExactly("node-7");
  }

  @Test
  void aNamespaceHasNoNodes() throws Exception {
    assertThat(status("-n", "other").out())
        .endsWith("0 conditions in 1 PersistentVolumeClaim, 0 Pods" + INCOMPLETE + "\n");
  }

  @Test
  void programsGetJsonOrYaml() throws Exception {
    var items = new JsonMapper().readTree(status("-o", "json").out()).path("items");
    assertThat(items).hasSize(4);
    assertThat(items.get(3).toString())
        .isEqualTo(
            "{\"kind\":\"CSINode\",\"name\":\"node-1\",\"driver\":\"disk.example.com\","
                + "\"status\":\"StorageDegraded\",\"reason\":\"PathLost\",\"place\":\"status\","
                + "\"accessMode\":\"ReadWriteMany\"}");
    assertThat(status("-o", "yaml").out()).contains("items:", "reason: \"PathLost\"");
  }

  @Test
  void aWatchPrintsAllAgainWhenSomethingChanges() throws Exception {
    Path kubeconfig = Files.writeString(folder.resolve("config"), server.kubeconfig());
    var out = new StringWriter();
    var err = new StringWriter();
    var command = new CommandLine(new StatusCommand());
    command.setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    var thread =
        new Thread(() -> command.execute("--watch", "-o", "json", "--kubeconfig=" + kubeconfig));
    thread.start();
    eventually("it prints or ends", () -> out.toString().endsWith("\n") || !thread.isAlive());
    assertThat(thread.isAlive()).as("it watches: %s", err).isTrue();
    createUnhealthyPvc("late", "DataLoss", "2026-01-03T00:00:00Z");
    eventually(
        "it prints again",
        () -> out.toString().contains("\"late\"") && out.toString().endsWith("\n"));
    thread.interrupt();
    thread.join();
    var lines = out.toString().lines().toList();
    assertThat(lines.get(0)).doesNotContain("late");
    assertThat(Iterables.getLast(lines)).contains("late");
    assertThat(lines).allMatch(line -> line.startsWith("{\"time\":\"2"));
  }

  @Test
  void aMissingPermissionIsNamedAndTheRestIsShown() throws Exception {
    forbid(server, "list", "pods");
    Program program = status();
    assertThat(program.code()).isEqualTo(Code.NO_PERMISSION.number);
    assertThat(program.out())
        .endsWith("3 conditions in 3 PersistentVolumeClaims, 1 CSINode" + INCOMPLETE + "\n");
    assertThat(program.err()).contains("error: the report is incomplete: cannot list pods (403 ");
  }

  @Test
  void withoutAnyPermissionThereIsNothingToShow() throws Exception {
    forbid(server, "list", "persistentvolumeclaims");
    forbid(server, "list", "pods");
    forbid(server, "list", "csinodes");
    status()
        .assertFailed(
            Code.NO_PERMISSION,
            server.url(),
            "cannot list persistentvolumeclaims (403 ",
            "cannot list csinodes.storage.k8s.io (403 ");
  }

  @Test
  void thePermissionToWatchIsNotNeeded() throws Exception {
    forbid(server, "watch", ApiRequest.ANY);
    assertThat(status().code()).isZero();
  }

  @Test
  void aLongMessageIsTruncatedTo80CharactersInTheTable() throws Exception {
    String message = "m".repeat(1024);
    server.patchStatus(
        CLAIMS,
        "other",
        "quiet",
        "{\"status\": {\"healthStatus\": {\"healthConditions\": [{\"status\": \"DataLoss\","
            + " \"reason\": \"Long\", \"message\": \"%s\"}]}}}".formatted(message));
    assertThat(status("-n", "other").out().lines())
        .anyMatch(line -> line.endsWith("   " + "m".repeat(80 - "...".length()) + "..."));
    assertThat(status("-n", "other", "-o", "json").out()).contains(message);
  }

  /** As kubectl prints it, and as Linux and Windows save it. */
  @ParameterizedTest
  @CsvSource({
    // charset, byte order mark, line ending
    "UTF-8, '', '\n'",
    "UTF-8, \uFEFF, '\r\n'",
    "UTF-16LE, \uFEFF, '\r\n'",
    "UTF-16BE, \uFEFF, '\r\n'"
  })
  void aSavedFileShowsTheSame(String charset, String byteOrderMark, String lineEnd)
      throws Exception {
    var items = new ArrayList<JsonNode>();
    for (String type : List.of("persistentvolumeclaims", "persistentvolumes", "pods", "csinodes")) {
      for (String json : server.list(type)) {
        items.add(new JsonMapper().readTree(json));
      }
    }
    var list = Map.of("apiVersion", "v1", "kind", "List", "items", items);
    String yaml =
        new Dump(DumpSettings.builder().build())
            .dumpToString(new JsonMapper().convertValue(list, Object.class));
    for (String text : List.of(new JsonMapper().valueToTree(list).toPrettyString(), yaml)) {
      byte[] content =
          (byteOrderMark + text.replace("\n", lineEnd)).getBytes(Charset.forName(charset));
      String file = Files.write(folder.resolve("saved"), content).toString();
      assertThat(conditionsAndSummary(statusOfFile(file)))
          .containsExactlyElementsOf(conditionsAndSummary(status()).toList());
      assertThat(conditionsAndSummary(statusOfFile(file, "-n", "shop")))
          .containsExactlyElementsOf(conditionsAndSummary(status("-n", "shop")).toList());
    }
  }

  private static Program statusOfFile(String file, String... more) {
    return Program.run(
        Stream.concat(Stream.of("status", "--filename", file), Stream.of(more))
            .toArray(String[]::new));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "{\"kind\": \"List\", \"items\": [",
        "error: You must be logged in to the server",
        "a: b: c",
        "{\"kind\": \"Status\", \"metadata\": {}, \"status\": \"Failure\", \"code\": 403}"
      })
  void aFileWithoutObjectsIsNotHealthy(String text) throws Exception {
    Path file = Files.writeString(folder.resolve("saved"), text);
    statusOfFile(file.toString()).assertFailed(Code.USAGE, file.toString(), "kubectl get");
  }

  @Test
  void aFileIsNotWatchedAndMustExist() {
    statusOfFile("-", "--watch").assertFailed(Code.USAGE, "--watch");
    statusOfFile(folder.resolve("none").toString()).assertFailed(Code.USAGE, "none", "NoSuchFile");
  }

  @Test
  void theHelpAndTheErrorOfFailOnNameEachStatus() {
    List<String> statuses =
        Stream.of(VolumeHealthStatusType.values()).map(VolumeHealthStatusType::value).toList();
    var option = new CommandLine(new StatusCommand()).getCommandSpec().findOption("--fail-on");

    assertThat(option.description()[0]).containsSubsequence(statuses);
    assertThat(Program.run("status", "--fail-on=other", "-f", folder.toString()).err())
        .containsSubsequence(statuses);
  }

  @ParameterizedTest
  @MethodSource(Gateway.RESPONSES)
  void aGatewaysResponseIsNotAnEmptyCluster(ApiAnswer response) throws Exception {
    var gateway = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    gateway.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(response.status(), 0);
          exchange.getResponseBody().write(response.body().getBytes(UTF_8));
          exchange.close();
        });
    gateway.start();
    try {
      String url = "http://127.0.0.1:" + gateway.getAddress().getPort();
      Program.status(server.kubeconfig().replace(server.url(), url))
          .assertFailed(Code.NO_API_SERVER, url);
    } finally {
      gateway.stop(0);
    }
  }
}
