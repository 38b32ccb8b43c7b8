package io.github.csihealth.examples.monitor.status.output;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Multimap;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.Table;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.NextSteps;
import io.github.csihealth.examples.monitor.status.inventory.VolumeEntry;
import io.github.csihealth.examples.monitor.status.report.AffectedPod;
import io.github.csihealth.examples.monitor.status.report.DriverCoverage;
import io.github.csihealth.examples.monitor.status.report.StatusReport;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A report as tables for a terminal. */
final class StatusTable {

  /** The narrow table truncates longer messages, which would wrap more than once in a terminal. */
  private static final int MAX_MESSAGE_LENGTH = 80;

  /** The first columns of the table of conditions. Each header is split at its spaces. */
  private static final String CONDITION_COLUMNS =
      "KIND NAMESPACE NAME VOLUME/DRIVER STATUS REASON FROM AGE ";

  /**
   * The object that a condition is about.
   *
   * @param volume the name of the volume in a pod; empty for other kinds
   */
  private record Subject(Kind kind, String namespace, String name, String volume) {
    static Subject of(Condition condition) {
      String volume = condition.kind() == Kind.POD ? condition.volumeOrDriver() : "";
      return new Subject(condition.kind(), condition.namespace(), condition.name(), volume);
    }

    static Subject of(AffectedPod pod) {
      return new Subject(Kind.POD, pod.namespace(), pod.name(), pod.volume().name());
    }

    static Subject claimOf(AffectedPod pod) {
      return new Subject(Kind.CLAIM, pod.namespace(), pod.volume().claimName(), /* volume= */ "");
    }
  }

  private StatusTable() {}

  static void print(StatusReport report, boolean isWide, Instant now, PrintWriter out) {
    List<Condition> conditions = report.items().stream().sorted(Condition.WORST_FIRST).toList();
    if (isWide) {
      Multimap<Subject, AffectedPod> pods = podsBySubject(report.affectedPods());
      String header = CONDITION_COLUMNS + "NODE PVC MESSAGE";
      printTable(header, conditions, each -> wideRow(each, pods, now), out);
    } else {
      printTable(CONDITION_COLUMNS + "MESSAGE", conditions, each -> narrowRow(each, now), out);
    }
    List<AffectedPod> affected = isWide ? withoutOwnRow(report) : report.affectedPods();
    if (!affected.isEmpty()) {
      String header = "NAMESPACE POD WORKLOAD NODE VOLUME PVC STATUS REASON";
      printTable(header, affected, StatusTable::podRow, out);
    }
    if (!report.drivers().isEmpty()) {
      String header = "DRIVER PVCS SIDECAR FRESH NODE-AGENT STORED-IN";
      printTable(header, report.drivers(), StatusTable::driverRow, out);
    }
    if (!report.keptVolumes().isEmpty()) {
      String header = "KEPT-VOLUME CAPACITY PHASE NAMESPACE PVC REPLACED";
      printTable(header, report.keptVolumes(), StatusTable::keptVolumeRow, out);
      out.println(
          "next step for kept volumes: They cost money. Once one is Released and its data is no longer needed, set its persistentVolumeReclaimPolicy to Delete, which destroys it.");
    }
    printNextSteps(conditions, out);
    for (Gap gap : report.gaps()) {
      out.println("gap: " + Errors.oneLine(gap.text()) + " [" + gap.cause().key() + "]");
    }
    printVerdict(report, out);
    printCounts(report, out);
  }

  /**
   * Returns the affected pods that have no row in the table of conditions. In the wide format, such
   * a row already shows the node and the PVC.
   */
  private static List<AffectedPod> withoutOwnRow(StatusReport report) {
    Set<Subject> rows = report.items().stream().map(Subject::of).collect(Collectors.toSet());
    return report.affectedPods().stream().filter(pod -> !rows.contains(Subject.of(pod))).toList();
  }

  private static void printNextSteps(List<Condition> conditions, PrintWriter out) {
    conditions.stream()
        .map(condition -> condition.value().reason())
        .distinct()
        .filter(reason -> !NextSteps.of(reason).isEmpty())
        .forEach(reason -> out.println("next step for " + reason + ": " + NextSteps.of(reason)));
  }

  private static void printVerdict(StatusReport report, PrintWriter out) {
    var verdict = new StringJoiner(" ");
    if (report.items().isEmpty() && report.affectedPods().isEmpty()) {
      verdict.add(verdictWithoutFaults(report));
    }
    if (!report.acceptedGaps().isEmpty()) {
      verdict.add("Not counted: " + acceptedCauses(report) + ".");
    }
    if (verdict.length() > 0) {
      out.println(verdict);
    }
  }

  private static void printCounts(StatusReport report, PrintWriter out) {
    var objects = new StringJoiner(", ");
    report.counts().forEach((kind, count) -> objects.add(countOf(count, kind)));
    String warning = report.gaps().isEmpty() ? "" : "; incomplete, see the gaps above";
    out.println(countOf(report.items().size(), "condition") + " in " + objects + warning);
  }

  /** Formats a count like "1 Pod" or "2 Pods". */
  private static String countOf(int count, String noun) {
    return count + " " + (count == 1 ? noun : noun + "s");
  }

  private static String verdictWithoutFaults(StatusReport report) {
    if (!report.gaps().isEmpty()) {
      return "No unhealthy volume was found, but not all could be verified.";
    }
    boolean hasVerified =
        report.drivers().stream().anyMatch(driver -> driver.fresh() + driver.nodeAgent() > 0);
    if (report.acceptedGaps().isEmpty()) {
      return hasVerified ? "All volumes are healthy." : "No unhealthy volume was found.";
    }
    return hasVerified ? "All verified volumes are healthy." : "No volume could be verified.";
  }

  /** Formats the accepted causes like "not-mounted (3), not-csi (1)". */
  private static String acceptedCauses(StatusReport report) {
    var counts = new EnumMap<Cause, Integer>(Cause.class);
    for (Gap gap : report.acceptedGaps()) {
      int count = Math.max(1, gap.subjects().size()); // A gap without subjects counts once.
      counts.merge(gap.cause(), count, Integer::sum);
    }
    return counts.entrySet().stream()
        .map(count -> count.getKey().key() + " (" + count.getValue() + ")")
        .collect(Collectors.joining(", "));
  }

  private static <T> void printTable(
      String header, List<T> items, Function<T, List<String>> row, PrintWriter out) {
    List<List<String>> rows = Lists.transform(items, item -> printable(row.apply(item)));
    Table.of(Iterables.concat(List.of(Splitter.on(' ').splitToList(header)), rows))
        .forEach(out::println);
    out.println();
  }

  private static List<String> printable(List<String> row) {
    return row.stream().map(Errors::oneLine).map(cell -> cell.isEmpty() ? "<none>" : cell).toList();
  }

  private static List<String> narrowRow(Condition condition, Instant now) {
    String message = Errors.oneLine(condition.value().message());
    return conditionRow(condition, now, Ascii.truncate(message, MAX_MESSAGE_LENGTH, "..."));
  }

  private static List<String> wideRow(
      Condition condition, Multimap<Subject, AffectedPod> podsBySubject, Instant now) {
    Collection<AffectedPod> pods = podsBySubject.get(Subject.of(condition));
    List<String> nodes = pods.stream().map(AffectedPod::node).distinct().toList();
    String claim = pods.stream().map(pod -> pod.volume().claimName()).findFirst().orElse("");
    String nodeCell =
        condition.kind() == Kind.NODE ? condition.name() : Gap.abbreviate(nodes).replace(", ", ",");
    String claimCell = condition.kind() == Kind.CLAIM ? condition.name() : claim;
    return conditionRow(condition, now, nodeCell, claimCell, condition.value().message());
  }

  /** The pods by their own volume, and by its PVC. */
  private static Multimap<Subject, AffectedPod> podsBySubject(List<AffectedPod> pods) {
    Multimap<Subject, AffectedPod> index = ArrayListMultimap.create();
    for (AffectedPod pod : pods) {
      index.put(Subject.of(pod), pod);
      index.put(Subject.claimOf(pod), pod);
    }
    return index;
  }

  private static List<String> conditionRow(Condition condition, Instant now, String... lastCells) {
    return ImmutableList.<String>builder()
        .add(
            condition.kind().text(),
            condition.namespace(),
            condition.name(),
            condition.volumeOrDriver(),
            condition.status(),
            condition.value().reason(),
            sourceOf(condition),
            ageOf(condition, now))
        .add(lastCells)
        .build();
  }

  /**
   * Returns the FROM cell: the node that reported a condition if it is known, or else its place.
   */
  private static String sourceOf(Condition condition) {
    return condition.reportingNode().isEmpty()
        ? condition.place().text()
        : condition.reportingNode();
  }

  private static List<String> keptVolumeRow(VolumeEntry.Kept kept) {
    return List.of(
        kept.volume(), kept.capacity(), kept.phase(), kept.namespace(), kept.pvc(), kept.since());
  }

  /**
   * Returns the row of an affected pod. For a fault of the pod's own mount, the row refers to the
   * table of conditions, which already shows that fault.
   */
  private static List<String> podRow(AffectedPod pod) {
    var cells = new LinkedHashMap<>(pod.fields());
    if (pod.worst().kind() == Kind.POD) {
      cells.put("status", "<above>");
      cells.put("reason", "<above>");
    }
    return List.copyOf(cells.values());
  }

  private static List<String> driverRow(DriverCoverage driver) {
    String namespaces = String.join(",", driver.sidecarNamespaces());
    return List.of(
        driver.driver(),
        String.valueOf(driver.pvcs()),
        driver.sidecar().text() + (namespaces.isEmpty() ? "" : "(" + namespaces + ")"),
        String.valueOf(driver.fresh()),
        String.valueOf(driver.nodeAgent()),
        String.join(",", driver.storedIn()));
  }

  /** Returns the age of a condition; empty if it has no time. A lower bound begins with ">". */
  private static String ageOf(Condition condition, Instant now) {
    Instant time = condition.since();
    if (time == null) {
      return "";
    }
    String age = formatAge(Duration.between(time, now));
    return condition.mayBeOlder() ? ">" + age : age;
  }

  /** Formats an age in the largest unit that fits at least twice, such as 90m or 3d. */
  private static String formatAge(Duration age) {
    if (age.toDays() > 1) {
      return age.toDays() + "d";
    }
    if (age.toHours() > 1) {
      return age.toHours() + "h";
    }
    if (age.toMinutes() > 1) {
      return age.toMinutes() + "m";
    }
    return Math.max(0, age.toSeconds()) + "s";
  }
}
