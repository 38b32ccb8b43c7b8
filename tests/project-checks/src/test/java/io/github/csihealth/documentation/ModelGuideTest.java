package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of the guide to the model and the engine, one after the other. */
class ModelGuideTest {
  /** A whole class begins with its imports, and is built by {@code tests/consumers/run}. */
  private static final Pattern EXAMPLE = Pattern.compile("(?s)```java\n(?!import )(.*?)```");

  private static final Pattern RESULT = Pattern.compile("(?m)^(.+); +// => (.+)$");

  private static final String PROGRAM =
      """
      import static io.github.csihealth.model.VolumeHealthStatusType.*;
      import io.github.csihealth.model.*;
      import io.github.csihealth.reconcile.*;
      import java.time.Instant;
      import java.util.List;
      public class Guide {
        public static void run(List<String> results) {
          %s
        }
      }
      """;

  @Test
  void eachExpressionHasTheValueInItsComment(@TempDir Path folder) throws Exception {
    String examples =
        EXAMPLE
            .matcher(Files.readString(ROOT.resolve("docs/model-and-engine.md")))
            .results()
            .map(example -> example.group(1))
            .collect(joining());
    List<String> documented =
        RESULT.matcher(examples).results().map(line -> line.group(2)).toList();

    String statements = RESULT.matcher(examples).replaceAll("results.add(String.valueOf($1));");
    Path source = Files.writeString(folder.resolve("Guide.java"), PROGRAM.formatted(statements));
    Javac.compile(List.of(source), folder);
    var results = new ArrayList<String>();
    try (var loader =
        new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
      loader.loadClass("Guide").getMethod("run", List.class).invoke(null, results);
    }

    assertThat(documented)
        .hasSameSizeAs(Pattern.compile("// =>").matcher(examples).results().toList());
    assertThat(results).isNotEmpty().containsExactlyElementsOf(documented);
  }
}
