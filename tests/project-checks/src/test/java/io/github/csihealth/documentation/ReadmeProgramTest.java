package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles and runs the program in the README, and compares what it prints with the page. */
class ReadmeProgramTest {
  private static final Pattern PROGRAM_AND_OUTPUT =
      Pattern.compile("(?s)```java\n(?<program>.*?)```\n\n```text\n(?<output>.*?)```");

  @Test
  void theProgramPrintsTheOutputThatIsShown(@TempDir Path folder) throws Exception {
    Matcher readme = PROGRAM_AND_OUTPUT.matcher(Files.readString(ROOT.resolve("README.md")));
    assertThat(readme.find()).as("the README has a program, followed by its output").isTrue();
    Path source = Files.writeString(folder.resolve("Quickstart.java"), readme.group("program"));

    List<String> printed = run(source);

    assertThat(printed).containsExactlyElementsOf(readme.group("output").lines().toList());
  }

  /** Launches the source file as the README does, and returns its standard output. */
  private static List<String> run(Path source) throws Exception {
    Path output = source.resolveSibling("output.txt");
    Path errors = source.resolveSibling("errors.txt");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process process =
        new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), source.toString())
            .redirectOutput(output.toFile())
            .redirectError(errors.toFile())
            .start();
    try {
      assertThat(process.waitFor(10, MINUTES)).as("the program exits").isTrue();
      assertThat(process.exitValue()).as("exit code, after: %s", Files.readString(errors)).isZero();
      return Files.readAllLines(output);
    } finally {
      process.destroyForcibly();
    }
  }
}
