package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.github.csihealth.ProjectFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each test class or method that the build or the documentation names exists. PIT and Surefire
 * silently skip a name in a list that matches nothing.
 */
class NamedTestsExistTest {

  /**
   * As in {@code FooTest}, {@code *.csi.*IT}, {@code FooTest#status*} or {@code FooTest.story1}.
   */
  private static final Pattern NAME =
      Pattern.compile(
          "(?<![\\w.*])(?<type>[\\w.*]*[a-z0-9*](?:Test|TestPlan|IT)\\b\\*?)"
              + "(?:[#.](?!java\\b)(?<methods>[a-z*][\\w*+…]*))?");

  private static final Pattern TARGET_TESTS =
      Pattern.compile("(?s)<targetTests>(.*?)</targetTests>");
  private static final Pattern TEST_COMMAND = Pattern.compile("\\.ci/test ([\\w/-]+) (\\w+)");

  /** It ends at an empty line of the comment, or with the comment. */
  private static final Pattern TESTS_PARAGRAPH = Pattern.compile("(?s)Tests:.*?(?:\\*\\s*\n|\\*/)");

  private static List<Path> files;

  @BeforeAll
  static void listFiles() throws IOException {
    files = ProjectFiles.under(ROOT);
  }

  @ParameterizedTest
  @ValueSource(strings = {".ci/nightly", ".ci/run", ".ci/end-to-end", "docs/kep-1432.md"})
  void theTestsInAScriptOrPageExist(String file) throws IOException {
    String text = Files.readString(ROOT.resolve(file));

    assertThat(text).containsPattern(NAME);
    assertThat(missingIn(text)).as("the tests that %s names in vain", file).isEmpty();
    for (MatchResult command : TEST_COMMAND.matcher(text).results().toList()) {
      assertThat(sourcesOf("*." + command.group(2), ROOT.resolve(command.group(1))))
          .as("%s: %s", file, command.group())
          .isNotEmpty();
    }
  }

  @Test
  void theTestsInEachPomExist() throws IOException {
    for (Path pom : filesNamed("pom.xml")) {
      assertThat(missingIn(Files.readString(pom)))
          .as("the tests that %s names in vain", pom)
          .isEmpty();
    }
  }

  /** PIT matches whole class names, and only those of the POM's module. */
  @Test
  void eachPatternInTargetTestsMatchesAClass() throws IOException {
    int patterns = 0;
    for (Path pom : filesNamed("pom.xml")) {
      for (MatchResult list : TARGET_TESTS.matcher(Files.readString(pom)).results().toList()) {
        for (String pattern :
            Splitter.onPattern("[,\\s]|<.*?>").omitEmptyStrings().split(list.group(1))) {
          assertThat(sourcesOf(pattern, pom.resolveSibling("src/test/java")))
              .as("%s: %s", pom, pattern)
              .isNotEmpty();
          patterns++;
        }
      }
    }
    assertThat(patterns).isPositive();
  }

  @Test
  void theTestsInEachPackageInfoExist() throws IOException {
    for (Path info : filesNamed("package-info.java")) {
      Matcher paragraph = TESTS_PARAGRAPH.matcher(Files.readString(info));
      while (paragraph.find()) {
        assertThat(missingIn(paragraph.group()))
            .as("the tests that %s names in vain", info)
            .isEmpty();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GoneTest",
        "GoneIT",
        "GoneTestPlan",
        "*Gone*Test",
        "*.gone.LinksTest",
        "LinksTest#gone",
        "LinksTest#links*+gone*",
        "LinksTest.gone…"
      })
  void eachFormOfAMissingNameIsFound(String name) throws IOException {
    assertThat(missingIn("PIT runs LinksTest#links*, `" + name + "` and LinksTest.java."))
        .containsExactly(name);
  }

  private static List<String> missingIn(String text) throws IOException {
    var missing = new ArrayList<String>();
    Matcher name = NAME.matcher(text);
    while (name.find()) {
      if (!exists(name.group("type"), name.group("methods"))) {
        missing.add(name.group());
      }
    }
    return missing;
  }

  /** The methods are joined with {@code +}, as for Surefire. An ellipsis works like {@code *}. */
  private static boolean exists(String type, @Nullable String methods) throws IOException {
    var sources = new ArrayList<>(sourcesOf(type, ROOT));
    sources.addAll(sourcesOf("*." + type, ROOT)); // The name may lack its package.
    if (methods == null) {
      return !sources.isEmpty();
    }
    var code = new StringBuilder();
    for (Path source : sources) {
      code.append(Files.readString(source));
    }
    return Splitter.on('+')
        .splitToStream(methods.replace("…", "*").replace("*", "\\w*"))
        .allMatch(method -> Pattern.compile("void " + method + "\\(").matcher(code).find());
  }

  /**
   * Returns the files in this folder whose qualified class name matches a pattern with {@code *}.
   */
  private static List<Path> sourcesOf(String pattern, Path folder) {
    Pattern name = Pattern.compile(pattern.replace(".", "\\.").replace("*", ".*"));
    return files.stream()
        .filter(file -> file.startsWith(folder) && file.toString().endsWith(".java"))
        .filter(file -> name.matcher(className(file)).matches())
        .toList();
  }

  private static String className(Path source) {
    return source
        .toString()
        .replace(File.separatorChar, '.')
        .replaceAll("^.*\\.src\\.\\w+\\.java\\.|\\.java$", "");
  }

  private static List<Path> filesNamed(String name) {
    List<Path> found = files.stream().filter(file -> file.endsWith(name)).toList();
    assertThat(found).isNotEmpty();
    return found;
  }
}
