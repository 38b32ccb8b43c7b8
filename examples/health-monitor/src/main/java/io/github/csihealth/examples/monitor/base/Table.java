package io.github.csihealth.examples.monitor.base;

import com.google.common.base.Strings;
import com.google.common.collect.Streams;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Formats a table as kubectl does. */
public final class Table {

  private static final String COLUMN_GAP = "   ";

  private Table() {}

  /**
   * Returns a line for each row, with aligned columns. There must be at least one row, and all rows
   * must have the same number of cells.
   */
  public static Stream<String> of(Iterable<List<String>> rows) {
    int[] widths = columnWidths(rows);
    return Streams.stream(rows).map(row -> formatRow(row, widths));
  }

  private static int[] columnWidths(Iterable<List<String>> rows) {
    int[] widths = new int[rows.iterator().next().size()];
    for (List<String> row : rows) {
      for (int column = 0; column < widths.length; column++) {
        widths[column] = Math.max(widths[column], row.get(column).length());
      }
    }
    return widths;
  }

  private static String formatRow(List<String> row, int[] widths) {
    return IntStream.range(0, widths.length)
        .mapToObj(column -> Strings.padEnd(row.get(column), widths[column], ' '))
        .collect(Collectors.joining(COLUMN_GAP))
        .stripTrailing();
  }
}
