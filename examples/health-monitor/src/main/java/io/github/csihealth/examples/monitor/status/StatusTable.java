package io.github.csihealth.examples.monitor.status;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A report as tables for a terminal. */
final class StatusTable {

  /** Longer ones would break the lines of a terminal more than once. */
  private static final int MAX_MESSAGE_LENGTH = 80;

  private StatusTable() {}

  static void print(StatusReport report, Instant now, PrintWriter out) {
    section(
        "KIND NAMESPACE NAME VOLUME/DRIVER STATUS REASON FROM AGE MESSAGE",
        report.items().stream().sorted(Condition.WORST_FIRST).toList(),
        condition -> row(condition, now),
        out);
    if (!report.affectedPods().isEmpty()) {
      section(
          "NAMESPACE POD WORKLOAD NODE VOLUME PVC STATUS REASON",
          report.affectedPods(),
          StatusTable::row,
          out);
    }
    if (!report.drivers().isEmpty()) {
      section(
          "DRIVER PVCS SIDECAR FRESH NODE-AGENT STORED-IN",
          report.drivers(),
          StatusTable::row,
          out);
    }
    report.items().stream()
        .sorted(Condition.WORST_FIRST)
        .map(condition -> condition.value().reason())
        .distinct()
        .filter(reason -> !NextSteps.of(reason).isEmpty())
        .forEach(reason -> out.println("next step for " + reason + ": " + NextSteps.of(reason)));
    report.gaps().forEach(gap -> out.println("gap: " + Errors.oneLine(gap.text())));
    out.println(
        report.counts().entrySet().stream()
            .map(count -> count.getValue() + " " + count.getKey())
            .collect(
                Collectors.joining(
                    ", ",
                    report.items().size() + " conditions in ",
                    report.gaps().isEmpty() ? "" : "; incomplete, see the gaps above")));
  }

  private static <T> void section(
      String header, List<T> items, Function<T, List<String>> row, PrintWriter out) {
    List<List<String>> rows =
        Lists.transform(
            items,
            item ->
                row.apply(item).stream()
                    .map(Errors::oneLine)
                    .map(cell -> cell.isEmpty() ? "<none>" : cell)
                    .toList());
    Table.of(Iterables.concat(List.of(Splitter.on(' ').splitToList(header)), rows))
        .forEach(out::println);
    out.println();
  }

  private static List<String> row(Condition condition, Instant now) {
    Instant time = condition.time();
    return List.of(
        condition.kind().text,
        condition.namespace(),
        condition.name(),
        condition.part(),
        condition.status(),
        condition.value().reason(),
        condition.node().isEmpty() ? condition.place() : condition.node(),
        time == null ? "" : (condition.isEvent() ? ">" : "") + age(Duration.between(time, now)),
        Ascii.truncate(Errors.oneLine(condition.value().message()), MAX_MESSAGE_LENGTH, "..."));
  }

  /** A fault of the pod's own mount has its row in the first table. */
  private static List<String> row(AffectedPod pod) {
    return pod.fields().entrySet().stream()
        .map(
            cell ->
                pod.worst().kind() == Kind.POD && Set.of("status", "reason").contains(cell.getKey())
                    ? "<above>"
                    : cell.getValue())
        .toList();
  }

  private static List<String> row(DriverCoverage driver) {
    String namespaces = String.join(",", driver.sidecarNamespaces());
    return List.of(
        driver.driver(),
        String.valueOf(driver.pvcs()),
        driver.sidecar().text() + (namespaces.isEmpty() ? "" : "(" + namespaces + ")"),
        String.valueOf(driver.fresh()),
        String.valueOf(driver.nodeAgent()),
        String.join(",", driver.storedIn()));
  }

  /** In the largest unit that is there at least twice, such as 90m or 3d. */
  private static String age(Duration age) {
    if (age.toHours() > 1) {
      return age.toDays() > 1 ? age.toDays() + "d" : age.toHours() + "h";
    }
    return age.toMinutes() > 1 ? age.toMinutes() + "m" : Math.max(0, age.toSeconds()) + "s";
  }
}
