package io.github.csihealth.benchmarks;

import com.google.common.collect.Table;
import com.google.common.collect.Tables;
import com.google.common.math.Quantiles;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the figures of several runs of each sidecar, and prints their medians. */
final class Figures {
  private final Table<String, String, List<Double>> runsByFigureAndSidecar =
      Tables.newCustomTable(new LinkedHashMap<>(), LinkedHashMap::new);

  void add(String sidecar, String figure, double value) {
    runsByFigureAndSidecar
        .row(figure)
        .computeIfAbsent(sidecar, key -> new ArrayList<>())
        .add(value);
  }

  /** Prints each median, its ratio to that of the baseline if there is one, and the single runs. */
  void print(String baseline) {
    runsByFigureAndSidecar.rowMap().forEach((figure, runs) -> print(figure, runs, baseline));
  }

  private static void print(String figure, Map<String, List<Double>> runs, String baseline) {
    System.out.println(figure + ":");
    List<Double> baselineRuns = runs.get(baseline);
    runs.forEach((sidecar, values) -> {
      double median = Quantiles.median().compute(values);
      System.out.printf("  %-8s %9.2f", sidecar, median);
      if (baselineRuns != null) {
        System.out.printf("  %5.2f times", median / Quantiles.median().compute(baselineRuns));
      }
      System.out.println("  " + values.stream().map("%.2f"::formatted).toList());
    });
  }
}
