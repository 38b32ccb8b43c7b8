package io.github.csihealth.architecture;

import com.google.common.base.Splitter;
import io.github.csihealth.ProjectFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The packages of one module, as a table in {@code docs/architecture.md} lists them. */
record PackageTable(String module, List<Row> rows) {

  /**
   * One package. All package names are fully qualified.
   *
   * @param mainClasses the simple names in the column "Start with"
   */
  record Row(String name, List<String> mainClasses) {}

  /** The name of a module's top package in its table. */
  private static final String TOP = ".";

  private static final Pattern CAPTION =
      Pattern.compile("Packages of `([\\w/-]+)`, under `([\\w.]+)`:");
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");

  static List<PackageTable> readAll() throws IOException {
    List<String> paragraphs = Splitter.on("\n\n").splitToList(readPage());
    var tables = new ArrayList<PackageTable>();
    for (int i = 0; i < paragraphs.size(); i++) {
      Matcher caption = CAPTION.matcher(paragraphs.get(i));
      if (caption.find()) {
        // The table is the next paragraph, and its first two lines are its header.
        List<Row> rows =
            paragraphs.get(i + 1).lines().skip(2).map(row -> row(caption.group(2), row)).toList();
        tables.add(new PackageTable(caption.group(1), rows));
      }
    }
    return tables;
  }

  /** The internal packages of other modules that the page allows this module to use. */
  static List<String> internalsUsedBy(String module) throws IOException {
    return readPage()
        .lines()
        .filter(line -> line.startsWith("- `" + module + "` uses "))
        .flatMap(line -> codeIn(line).stream().skip(1))
        .map(name -> "io.github.csihealth." + name)
        .toList();
  }

  private static String readPage() throws IOException {
    return Files.readString(ProjectFiles.ROOT.resolve("docs/architecture.md"));
  }

  private static Row row(String top, String line) {
    List<String> cells = Splitter.on('|').omitEmptyStrings().splitToList(line);
    String name = codeIn(cells.get(0)).get(0);
    return new Row(name.equals(TOP) ? top : top + "." + name, codeIn(cells.get(1)));
  }

  private static List<String> codeIn(String cell) {
    return CODE.matcher(cell).results().map(code -> code.group(1)).toList();
  }

  List<String> packages() {
    return rows.stream().map(Row::name).toList();
  }

  @Override
  public String toString() {
    return module;
  }
}
