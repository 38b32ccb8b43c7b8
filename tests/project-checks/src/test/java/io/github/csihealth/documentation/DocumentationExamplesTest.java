package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.ProjectFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the examples in all Markdown pages and in the Javadoc of all published modules, outside
 * of their packages. What an example takes for granted is declared in {@code example-contexts.txt}.
 * An example with imports is compiled as it stands. A {@link Quote} is compiled with its project
 * instead.
 */
class DocumentationExamplesTest {
  private static final Path OVERVIEW = ROOT.resolve("docs/javadoc-overview.html");
  private static final Path CONTEXTS =
      ROOT.resolve("tests/project-checks/src/test/resources/example-contexts.txt");

  /** {@code ModelGuideTest} compiles and runs the examples of this guide. */
  private static final Path MODEL_GUIDE = ROOT.resolve("docs/model-and-engine.md");

  private static final Pattern EXAMPLE =
      Pattern.compile("(?s)(?:<pre>\\{@code|```java)\n(.*?)(?:}</pre>|```)");

  @Test
  void allExamplesCompile(@TempDir Path folder) throws IOException {
    Map<String, String> contexts = contexts();
    var sources = new ArrayList<Path>();
    for (Path page : pages()) {
      String name = name(page);
      var members = new ArrayList<String>();
      for (String code : examples(page)) {
        if (code.startsWith("import ")) {
          // Errors then name the page. A compact source file needs a name that a class can have.
          String file = name.replaceAll("\\W", "_") + "_" + sources.size() + ".java";
          sources.add(Files.writeString(folder.resolve(file), code));
        } else {
          members.add(asMember(code, members.size()));
        }
      }
      if (!members.isEmpty()) {
        String type = "Of" + name.replaceAll("\\W", "");
        String source =
            "%s\nabstract class %s {\n%s\n%s}"
                .formatted(
                    contexts.get("imports"),
                    type,
                    contexts.getOrDefault(name, ""),
                    String.join("", members));
        sources.add(Files.writeString(folder.resolve(type + ".java"), source));
      }
    }
    assertThat(sources).hasSizeGreaterThan(30);

    Javac.compile(sources, folder);
  }

  private static List<String> examples(Path page) throws IOException {
    List<String> quoted = Quote.in(page).stream().map(Quote::code).toList();
    return EXAMPLE
        .matcher(Files.readString(page))
        .results()
        .filter(example -> !quoted.contains(example.group(1)))
        .map(example -> example.group(1).replaceAll("(?m)^ *\\* ?", ""))
        .toList();
  }

  /** Returns a declaration as it is, and wraps statements in a method with this number. */
  private static String asMember(String code, int id) {
    if (code.matches("(?s)(@|class |private ).*")) {
      return code;
    }
    return "%s example%s() throws Exception {\n%s}\n"
        .formatted(code.contains("\nreturn ") ? "Object" : "void", id, code);
  }

  @Test
  void theEntryPointsOfTheOverviewExist() throws IOException {
    // The classes are not initialized, because the generators would need jqwik's engine.
    ClassLoader loader = getClass().getClassLoader();
    assertThat(Pattern.compile("<code>(.+?)</code>").matcher(Files.readString(OVERVIEW)).results())
        .isNotEmpty()
        .allSatisfy(name -> Class.forName(name.group(1), /* initialize= */ false, loader));
  }

  private static List<Path> pages() throws IOException {
    PathMatcher withExamples =
        ROOT.getFileSystem()
            .getPathMatcher(
                "glob:{**.md,docs/javadoc-overview.html,csi-health-*/src/main/java/**}");
    return ProjectFiles.under(ROOT).stream()
        .filter(file -> withExamples.matches(ROOT.relativize(file)) && !file.equals(MODEL_GUIDE))
        .toList();
  }

  /** The name of the file without its extension, or that of its package. */
  private static String name(Path page) {
    Path named = page.endsWith("package-info.java") ? page.getParent() : page;
    return named.getFileName().toString().replaceFirst("\\..*", "");
  }

  /** Each section has names in its first line, and Java after it. */
  private static Map<String, String> contexts() throws IOException {
    var contexts = new HashMap<String, String>();
    for (String section : Files.readString(CONTEXTS).split("(?m)^== ")) {
      // The split also yields the empty text before the first section, which has only one part.
      String[] parts = section.split("\n", 2);
      for (String name : parts[0].split(" ")) {
        contexts.merge(name, parts[parts.length - 1], String::concat);
      }
    }
    return contexts;
  }
}
