package io.github.csihealth.examples.monitor.check;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.mount.MountInspection;
import io.github.csihealth.csi.mount.StorageLayer;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.base.Table;
import io.github.csihealth.examples.monitor.base.Version;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Prints the health of mounts on this machine. */
@Command(
    name = "check",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    sortOptions = false,
    description = {
      "Checks mounts and raw block devices on this machine, and shows the storage layers below each. Requires no cluster.",
      "Exits with 0 if all are healthy, 13 if one is unhealthy, or 14 if none is"
          + " unhealthy but a check could not run."
    })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class CheckCommand implements Callable<Integer> {

  /** The output format. */
  enum Output {
    table,
    json
  }

  /** The result for one path. It is also an entry of the JSON output. */
  record Item(
      String path,
      String health,
      List<VolumeHealthCondition> conditions,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<StorageLayer> layers) {

    static Item of(Path path, MountInspection found) {
      VolumeHealthReport report = found.report();
      String health =
          switch (report.state()) {
            case REPORTED_HEALTHY -> "Healthy";
            case UNHEALTHY -> "Unhealthy";
            default -> "Unknown";
          };
      return new Item(path.toString(), health, report.conditions(), found.layers());
    }

    /** Returns a table row for each condition, or a single row if there is none. */
    Stream<List<String>> rows() {
      String name = Errors.oneLine(path);
      if (conditions.isEmpty()) {
        return Stream.of(List.of(name, health, "<none>", "<none>"));
      }
      return conditions.stream()
          .map(condition ->
              List.of(
                  name,
                  condition.statusText(),
                  condition.reason(),
                  Errors.oneLine(condition.message())));
    }
  }

  @Parameters(arity = "1..*", paramLabel = "PATH", description = "A mount point or a block device.")
  private List<Path> paths;

  @Mixin private MountFlags mounts;

  @Option(
      names = "--writable",
      description =
          "The paths are meant to be writable, so report a read-only one. Default: false.")
  private boolean isWritable;

  @Option(
      names = {"--output", "-o"},
      defaultValue = "table",
      description = "Output format: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
  private Output output;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws ExitException, IOException {
    if (paths.contains(Path.of(""))) {
      throw new ExitException(Code.USAGE, "a PATH is empty; name a mount point or a block device");
    }

    VolumeAccess access = isWritable ? VolumeAccess.READ_WRITE : VolumeAccess.AS_MOUNTED;
    Map<Path, MountInspection> found = mounts.checks().withAccess(path -> access).inspectAll(paths);
    print(found.entrySet().stream().map(each -> Item.of(each.getKey(), each.getValue())).toList());
    VolumeHealthReport overall =
        VolumeHealthReport.combine(found.values().stream().map(MountInspection::report).toList());
    return switch (overall.state()) {
      case REPORTED_HEALTHY -> 0;
      case UNHEALTHY -> Code.UNHEALTHY.number;
      default -> Code.HEALTH_UNKNOWN.number;
    };
  }

  private void print(List<Item> items) throws IOException {
    PrintWriter out = spec.commandLine().getOut();
    if (output == Output.json) {
      out.println(new JsonMapper().writeValueAsString(Map.of("items", items)));
    } else {
      Stream<List<String>> header = Stream.of(List.of("PATH", "STATUS", "REASON", "MESSAGE"));
      Table.of(Stream.concat(header, items.stream().flatMap(Item::rows)).toList())
          .forEach(out::println);
      var layers = new LayerTable();
      items.forEach(item -> layers.add(item.path(), item.layers()));
      layers.lines().forEach(out::println);
    }
    out.flush();
  }
}
