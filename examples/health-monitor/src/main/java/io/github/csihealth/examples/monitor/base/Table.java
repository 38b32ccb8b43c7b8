package io.github.csihealth.examples.monitor.base;

import com.google.common.base.Strings;
import com.google.common.collect.Streams;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Rows as kubectl prints them. */
public final class Table {

  private Table() {}

  /** The lines, with aligned columns. Each row has the same number of cells. */
  public static Stream<String> of(Iterable<List<String>> rows) {
    int[] widths = new int[rows.iterator().next().size()];
    rows.forEach(row -> Arrays.setAll(widths, i -> Math.max(widths[i], row.get(i).length())));
    return Streams.stream(rows)
        .map(
            row ->
                IntStream.range(0, widths.length)
                    .mapToObj(i -> Strings.padEnd(row.get(i), widths[i], ' '))
                    .collect(Collectors.joining("   "))
                    .stripTrailing());
  }
}
