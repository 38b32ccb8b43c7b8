package io.github.csihealth.examples.monitor.status.output;

import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.report.StatusReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The output formats of {@code status}. None holds the whole output in memory. The constants are in
 * lower case because they are the values of {@code --output}.
 */
public enum StatusFormat {
  table,
  wide,
  json,
  yaml;

  private static final JsonMapper JSON =
      JsonMapper.builder().disable(StreamWriteFeature.AUTO_CLOSE_TARGET).build();

  public boolean isTable() {
    return this == table || this == wide;
  }

  /**
   * Prints a report.
   *
   * @param time the time of the report; present with --watch
   */
  public void print(StatusReport report, Optional<Instant> time, PrintWriter out)
      throws IOException {
    switch (this) {
      case table, wide -> {
        time.ifPresent(now -> out.println("--- " + now));
        StatusTable.print(report, /* isWide= */ this == wide, Instant.now(), out);
      }
      case json -> {
        JSON.writeValue(escaping(out), fieldsOf(report, time));
        out.println();
      }
      case yaml -> printYaml(fieldsOf(report, time), out);
    }
    out.flush();
  }

  private static Map<String, Object> fieldsOf(StatusReport report, Optional<Instant> time) {
    var fields = new LinkedHashMap<String, Object>();
    time.ifPresent(now -> fields.put("time", now.toString()));
    fields.put("items", report.items());
    fields.put("affectedPods", report.affectedPods());
    fields.put("drivers", report.drivers());
    fields.put("gaps", Lists.transform(report.gaps(), Gap::text));
    fields.put("counts", report.counts());
    // Wrap the iterable in a lambda, because Jackson would serialize Guava's class as a bean.
    Iterable<Map<String, String>> details =
        () -> Iterables.concat(Lists.transform(report.gaps(), Gap::details)).iterator();
    fields.put("gapDetails", details);
    fields.put("acceptedGaps", Lists.transform(report.acceptedGaps(), Gap::text));
    fields.put("keptVolumes", report.keptVolumes());
    return fields;
  }

  /** Values are written as JSON, which is valid YAML, so that the same characters are escaped. */
  private static void printYaml(Map<String, Object> fields, PrintWriter out) throws IOException {
    out.println("---");
    for (Map.Entry<String, Object> field : fields.entrySet()) {
      out.print(field.getKey() + ":");
      if (field.getValue() instanceof Iterable<?> items) {
        out.println(Iterables.isEmpty(items) ? " []" : "");
        for (Object item : items) {
          printYamlValue("- ", JSON.valueToTree(item), out);
        }
      } else {
        JsonNode value = JSON.valueToTree(field.getValue());
        boolean fitsOnOneLine = value.isEmpty(); // A scalar is empty too.
        if (fitsOnOneLine) {
          printYamlValue(" ", value, out);
        } else {
          out.print(System.lineSeparator());
          printYamlValue("  ", value, out);
        }
      }
    }
  }

  /**
   * Prints an object with one line for each field, and any other value on one line. The first line
   * begins with the prefix.
   */
  private static void printYamlValue(String prefix, JsonNode value, PrintWriter out)
      throws IOException {
    if (value.properties().isEmpty()) {
      printEscapedLine(prefix + value, out);
      return;
    }
    String indent = prefix;
    for (Map.Entry<String, JsonNode> field : value.properties()) {
      printEscapedLine(indent + field.getKey() + ": " + field.getValue(), out);
      indent = "  ";
    }
  }

  private static void printEscapedLine(String line, PrintWriter out) throws IOException {
    escaping(out).write(line);
    out.println();
  }

  /**
   * Returns a writer that replaces unprintable characters with JSON escapes. That is valid for JSON
   * without line breaks, where such characters occur only in strings.
   */
  private static Writer escaping(Writer out) {
    return new Writer() {
      @Override
      public void write(char[] text, int offset, int length) throws IOException {
        int start = offset;
        for (int i = offset; i < offset + length; i++) {
          if (Errors.UNPRINTABLE.matches(text[i])) {
            out.write(text, start, i - start);
            out.write("\\u%04x".formatted((int) text[i]));
            start = i + 1;
          }
        }
        out.write(text, start, offset + length - start);
      }

      @Override
      public void flush() {}

      @Override
      public void close() {}
    };
  }
}
