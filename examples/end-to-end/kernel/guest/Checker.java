import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps one JVM for all checks. A request is "plain|probe SECONDS PATH ANSWER-FILE", or "storage
 * SECONDS DRIVER ANSWER-FILE".
 */
public final class Checker {

  private Checker() {}

  /** With an argument, it checks as the node agent does. */
  public static void main(String[] args) {
    MountHealth base =
        args.length == 0 ? MountHealth.defaults() : MountHealth.defaults().unprivileged();
    var instances = new HashMap<String, MountHealth>();
    for (var requests = new Scanner(System.in, StandardCharsets.UTF_8); requests.hasNext(); ) {
      String mode = requests.next();
      Duration timeout = Duration.ofSeconds(Long.parseLong(requests.next()));
      String subject = requests.next();
      Path answer = Path.of(requests.next());
      boolean writes = mode.equals("probe");
      MountHealth checks =
          instances.computeIfAbsent(
              writes + " " + timeout,
              unused -> (writes ? base.withWriteProbe() : base).withTimeout(timeout));
      new Thread(() -> write(answer, check(checks, mode, subject))).start();
    }
  }

  private static String check(MountHealth checks, String mode, String subject) {
    try {
      return describe(
          mode.equals("storage")
              ? checks.storageOf(subject).get(new HealthRequest("", "", "", Map.of()))
              : checks.check(Path.of(subject)));
    } catch (Exception e) {
      return "Exception (" + e + ")";
    }
  }

  private static String describe(HealthReport<?> report) {
    return report.isHealthy()
        ? "Healthy"
        : Stream.<HealthCondition<?>>concat(
                report.conditions().stream(), report.unknownConditions().stream())
            .map(each -> each.toString().replaceFirst(": (.*)", " [$1]"))
            .collect(Collectors.joining(" + "));
  }

  private static void write(Path file, String line) {
    try {
      Files.writeString(file, line + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
