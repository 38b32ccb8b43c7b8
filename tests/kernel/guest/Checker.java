import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.model.HealthReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps one JVM for all checks. A request is "[reading-]plain|probe SECONDS PATH ANSWER-FILE",
 * "storage SECONDS DRIVER ANSWER-FILE", or "sample SECONDS PATH[,PATH...] ANSWER-FILE", which
 * repeats the plain check until ANSWER-FILE.stop exists.
 */
public final class Checker {

  private Checker() {}

  /** With an argument, it checks as the node agent does. */
  public static void main(String[] args) {
    MountHealth base =
        args.length == 0 ? MountHealth.defaults() : MountHealth.defaults().unprivileged();
    Map<String, MountHealth> templates =
        Map.of(
            "probe",
            base.withWriteProbe(),
            "reading-plain",
            base.withReadsOfAllDevices(),
            "reading-probe",
            base.withReadsOfAllDevices().withWriteProbe());
    var instances = new HashMap<List<Object>, MountHealth>();
    for (var requests = new Scanner(System.in, StandardCharsets.UTF_8); requests.hasNext(); ) {
      String mode = requests.next();
      Duration timeout = Duration.ofSeconds(Long.parseLong(requests.next()));
      String subject = requests.next();
      Path answer = Path.of(requests.next());
      MountHealth template = templates.getOrDefault(mode, base);
      MountHealth checks =
          instances.computeIfAbsent(
              List.of(template, timeout), unused -> template.withTimeout(timeout));
      new Thread(() -> write(answer, check(checks, mode, subject, answer))).start();
    }
  }

  private static String check(MountHealth checks, String mode, String subject, Path answer) {
    try {
      return switch (mode) {
        case "storage" ->
            describe(checks.storageOf(subject).get(new HealthRequest("", "", "", Map.of())));
        case "sample" -> sample(checks, subject, Path.of(answer + ".stop"));
        default -> describe(checks.check(Path.of(subject)));
      };
    } catch (Exception e) {
      return "Exception (" + e + ")";
    }
  }

  private static String sample(MountHealth checks, String subject, Path stop)
      throws InterruptedException {
    List<Path> paths = Stream.of(subject.split(",")).map(Path::of).toList();
    var counts = new TreeMap<String, Integer>();
    do {
      for (HealthReport<?> report : checks.checkAll(paths).values()) {
        counts.merge(describe(report), 1, Integer::sum);
      }
      Thread.sleep(200);
    } while (!Files.exists(stop));
    return counts.entrySet().stream()
        .map(each -> each.getValue() + " x " + each.getKey())
        .collect(Collectors.joining(" + "));
  }

  private static String describe(HealthReport<?> report) {
    return report.isHealthy()
        ? "Healthy"
        : report.conditions().stream()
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
