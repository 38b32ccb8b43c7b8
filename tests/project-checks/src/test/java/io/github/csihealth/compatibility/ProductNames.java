package io.github.csihealth.compatibility;

import static io.github.csihealth.ProjectFiles.ROOT;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Splitter;
import io.github.csihealth.ProjectFiles;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The names that the product has, in the form of the lines of {@code docs/api/documented.txt}. */
final class ProductNames {
  private static final Path CHART = ROOT.resolve("examples/health-monitor/chart");

  /** The beginning of a flag's line in the health monitor's list. */
  private static final String FLAG = "^  (-[\\w-]+)";

  private final Set<String> names = new TreeSet<>();

  private ProductNames() {}

  static Set<String> collect() throws IOException {
    var product = new ProductNames();
    PublicApi.allTypes().forEach(product::addType);
    product.addHealthMonitor();
    for (String example : List.of("driver-conformance", "remediator", "scaler")) {
      product.addFlags(example);
    }
    product.addChartValues(
        /* prefix= */ "",
        new ObjectMapper().readTree(CHART.resolve("values.schema.json").toFile()));
    product.addMatches(
        "alert ", "- alert: (\\w+)", Files.readString(CHART.resolve("volume-alerts.yaml")));
    return product.names;
  }

  private void addType(Class<?> type) {
    String name = "java " + PublicApi.nameOf(type);
    names.add(name);
    PublicApi.members(type, Class::getDeclaredFields)
        .forEach(field -> names.add(name + "#" + field.getName()));
    PublicApi.members(type, Class::getDeclaredMethods)
        .forEach(method -> names.add(name + "#" + method.getName() + parameters(method)));
    Stream.of(type.getDeclaredConstructors())
        .filter(PublicApi::isVisible)
        .forEach(constructor -> names.add(name + "#new" + parameters(constructor)));
  }

  private static String parameters(Executable member) {
    return Stream.of(member.getParameterTypes())
        .map(Class::getSimpleName)
        .collect(joining(",", "(", ")"));
  }

  /** Reads the list that the monitor's {@code ReleasedNamesTest} compares with the program. */
  private void addHealthMonitor() throws IOException {
    String list = Files.readString(ROOT.resolve("docs/api/health-monitor.txt"));
    for (String section : Splitter.on("\n\n").split(list)) {
      String heading = section.lines().findFirst().orElseThrow();
      switch (heading) {
        case "Events" -> addMatches("event ", "^  ([A-Z]\\w+)", section);
        case "Metrics" -> addMatches("metric ", "^  (\\w+?)(?:_bucket|_count|_sum)?[{ ]", section);
        case "health-monitor run ignores" -> addMatches("flag health-monitor run ", FLAG, section);
        default -> addMatches("flag " + heading + " ", FLAG, section);
      }
    }
  }

  /** Takes each string literal that consists of a flag, because the examples parse in two ways. */
  private void addFlags(String example) throws IOException {
    for (Path source : ProjectFiles.under(ROOT.resolve("examples/" + example + "/src/main/java"))) {
      addMatches("flag " + example + " ", "\"(--[\\w-]+)\"", Files.readString(source));
    }
  }

  private void addChartValues(String prefix, JsonNode schema) {
    for (Map.Entry<String, JsonNode> value : schema.path("properties").properties()) {
      names.add("chart " + prefix + value.getKey());
      addChartValues(prefix + value.getKey() + ".", value.getValue());
    }
  }

  private void addMatches(String prefix, String regex, String text) {
    Pattern.compile(regex, Pattern.MULTILINE)
        .matcher(text)
        .results()
        .forEach(match -> names.add(prefix + match.group(1)));
  }
}
