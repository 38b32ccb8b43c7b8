package io.github.csihealth.examples.driverconformance;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;

import io.github.csihealth.csi.RedactedText;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.model.KubernetesVersion;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** Shows how the health that a driver reports will appear to Kubernetes users. */
@Command(
    name = "preview",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Shows what Kubernetes would store for the driver's current health, and what is lost."
            + " It is read-only and needs no cluster.",
    exitCodeOnExecutionException = PreviewCommand.EXIT_NO_PREVIEW,
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:the preview was printed",
      "2:an option is invalid",
      "3:the driver is unreachable, or has no health capability"
    })
final class PreviewCommand implements Callable<Integer> {

  static final int EXIT_NO_PREVIEW = 3;

  @Parameters(paramLabel = "<volume-id>", description = "IDs of the volumes to preview.")
  private List<String> volumeIds = List.of();

  @Option(
      names = "--watch",
      paramLabel = "<seconds>",
      description =
          "Poll at this interval, but at most once a second, and print each change, until Ctrl-C.")
  private @Nullable Integer watchSeconds;

  @Option(
      names = "--kubernetes-version",
      paramLabel = "<version>",
      converter = VersionConverter.class,
      description = "The Kubernetes version to simulate: 1.37 (default) or 1.38.")
  private KubernetesVersion version = V1_37;

  @ParentCommand private DriverConformanceCommand options;
  @Spec private CommandSpec spec;

  @SuppressWarnings("NullAway.Init") // picocli sets the options.
  private PreviewCommand() {}

  @Override
  public Integer call() throws InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    PrintWriter err = spec.commandLine().getErr();
    try (UnixChannel channel = options.dial()) {
      Map<String, String> secrets = options.readSecrets();
      DriverProbe.Driver driver = new DriverProbe(channel, options.timeout()).probe();
      err.println(
          driver.describe(
              /* legacyNote= */ "The kubelet does not read it.",
              /* noHealthNote= */ "Kubernetes stores nothing."));
      if (driver.healthRpcs().isEmpty() && !driver.hasLegacyConditions()) {
        return EXIT_NO_PREVIEW;
      }
      if (driver.name().isEmpty()) {
        err.println("GetPluginInfo returned no name, so Kubernetes cannot register the driver.");
        return EXIT_NO_PREVIEW;
      }
      UnaryOperator<String> redact = RedactedText.withoutValues(secrets);
      try (var preview =
          new Preview(driver, channel, options.timeout(), secrets, volumeIds, version)) {
        print(preview, redact, out);
        return CommandLine.ExitCode.OK;
      }
    } catch (IOException e) {
      err.println(e.getMessage());
      return EXIT_NO_PREVIEW;
    } catch (IllegalArgumentException e) {
      throw new CommandLine.ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  /** Prints the preview. With --watch, keeps polling, and prints it again whenever it changes. */
  private void print(Preview preview, UnaryOperator<String> redact, PrintWriter out)
      throws InterruptedException {
    List<String> shown = List.of();
    while (true) {
      List<String> lines = preview.poll();
      if (!lines.equals(shown)) {
        if (!shown.isEmpty()) {
          out.println();
        }
        lines.forEach(line -> out.println(redact.apply(line).replaceAll("\\p{Cntrl}", "?")));
        out.flush();
        shown = lines;
      }
      if (watchSeconds == null) {
        return;
      }
      TimeUnit.SECONDS.sleep(Math.max(1, watchSeconds));
    }
  }

  static final class VersionConverter implements CommandLine.ITypeConverter<KubernetesVersion> {
    @Override
    public KubernetesVersion convert(String text) {
      return switch (text) {
        case "1.37", "v1.37" -> V1_37;
        case "1.38", "v1.38" -> V1_38;
        default ->
            throw new CommandLine.TypeConversionException(
                "expected 1.37 or 1.38, but was '" + text + "'");
      };
    }
  }
}
