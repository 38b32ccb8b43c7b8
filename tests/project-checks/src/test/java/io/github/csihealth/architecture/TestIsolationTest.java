package io.github.csihealth.architecture;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Test classes run in parallel, so one that changes the state of the JVM must run alone. */
class TestIsolationTest {

  private static final Pattern CHANGES_THE_JVM =
      Pattern.compile(
          String.join(
              "|",
              "System\\.(set[A-Z]\\w*|clearProperty)\\(",
              "(Locale|TimeZone|Thread|ProxySelector|Authenticator|SSLContext)\\.setDefault",
              "\\.(addHandler|addAppender|setLevel|setUseParentHandlers)\\(",
              "Logs\\.(configure|silence)\\(",
              "HealthMonitor\\.main\\("));

  private static final Pattern COMMENT = Pattern.compile("(?ms)^\\s*/\\*.*?\\*/|^\\s*//.*?$");
  private static final Pattern STRING = Pattern.compile("\"[^\"\\n]*\"");

  private record Source(String name, String code) {
    boolean isTest() {
      return name.matches(".*(Test|IT|TestPlan)");
    }

    /** jqwik runs its classes one by one, and never beside those of Jupiter. */
    boolean runsAlone() {
      boolean hasOnlyProperties = code.contains("net.jqwik") && !code.contains("org.junit");
      return hasOnlyProperties || code.contains("@Isolated");
    }

    boolean uses(Source other) {
      return Pattern.compile("\\b" + other.name + "\\b").matcher(code).find();
    }
  }

  @Test
  void aTestThatChangesTheJvmIsIsolated() throws IOException {
    var changing = new ArrayList<Source>();
    for (Path module : modules()) {
      changing.addAll(changingTheJvm(testSources(module)));
    }
    assertThat(changing).map(Source::name).contains("LogsTest", "SidecarTest", "ProblemLogTest");
    assertThat(changing)
        .filteredOn(source -> source.isTest() && !source.runsAlone())
        .map(Source::name)
        .as("tests that change streams, system properties or logging without @Isolated")
        .isEmpty();
  }

  /** The classes that do it themselves, and those that use one of them. */
  private static List<Source> changingTheJvm(List<Source> sources) {
    var found = new ArrayList<>(sources);
    found.removeIf(source -> !CHANGES_THE_JVM.matcher(source.code()).find());
    for (int i = 0; i < found.size(); i++) { // The list grows, so indirect uses count too.
      for (Source source : sources) {
        if (!found.contains(source) && source.uses(found.get(i))) {
          found.add(source);
        }
      }
    }
    return found;
  }

  private static List<Path> modules() throws IOException {
    var modules = new ArrayList<Path>();
    for (Path parent : List.of(ROOT, ROOT.resolve("examples"), ROOT.resolve("tests"))) {
      try (DirectoryStream<Path> folders =
          Files.newDirectoryStream(
              parent, folder -> Files.exists(folder.resolve("src/test/java")))) {
        folders.forEach(modules::add);
      }
    }
    return modules;
  }

  /** Returns the code without comments and strings. */
  private static List<Source> testSources(Path module) throws IOException {
    var sources = new ArrayList<Source>();
    try (Stream<Path> files = Files.walk(module.resolve("src/test/java"))) {
      for (Path file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
        String code = COMMENT.matcher(Files.readString(file)).replaceAll("");
        String name = file.getFileName().toString().replace(".java", "");
        sources.add(new Source(name, STRING.matcher(code).replaceAll("")));
      }
    }
    return sources;
  }
}
