package io.github.csihealth.consumers;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Copies code from this repository into a consumer project, for the project's {@code setup.groovy}.
 * Paths that are read begin at the root of the repository, and paths that are written begin at the
 * project.
 */
public final class Sources {
  /** For each template, the guide that tells its readers to add classes to it. */
  private static final Map<String, String> GUIDES =
      Map.of("controller", "testing.md", "driver", "drivers.md", "reader", "model-and-engine.md");

  private static final Pattern CLASS = Pattern.compile("(?m)^(?:public )?class (\\w+)");

  private final Path root;
  private final Path project;

  public Sources(String root, File project) {
    this.root = Path.of(root);
    this.project = project.toPath();
  }

  public String read(String from) throws IOException {
    return Files.readString(root.resolve(from));
  }

  public void write(String to, String text) throws IOException {
    Path file = project.resolve(to);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  /** Replaces a text in a file of the project. */
  public void replace(String file, String text, String replacement) throws IOException {
    write(file, Files.readString(project.resolve(file)).replace(text, replacement));
  }

  /** Copies a file, or a folder without the {@code target} folder of an earlier build. */
  public void copy(String from, String to) throws IOException {
    Path source = root.resolve(from);
    try (Stream<Path> paths = Files.walk(source)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        if (!file.startsWith(source.resolve("target"))) {
          Path copy = project.resolve(to).resolve(source.relativize(file));
          Files.createDirectories(copy.getParent());
          Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
  }

  /** Copies a template of {@code examples/standalone}, and adds the whole classes of its guide. */
  public void copyTemplate(String name, String to) throws IOException {
    copy("examples/standalone/" + name, to);
    if (GUIDES.containsKey(name)) {
      addClasses(GUIDES.get(name), to);
    }
  }

  /** Returns the code blocks in one language of a guide in {@code docs}. */
  public List<String> codeBlocks(String guide, String language) throws IOException {
    Matcher blocks =
        Pattern.compile("(?ms)^```" + language + "\n(.*?)^```$").matcher(read("docs/" + guide));
    return blocks.results().map(block -> block.group(1)).toList();
  }

  /** A whole class begins with its imports. The project checks compile the other examples. */
  private void addClasses(String guide, String template) throws IOException {
    List<String> classes =
        codeBlocks(guide, "java").stream()
            .filter(code -> code.startsWith("import "))
            .filter(code -> !code.contains("// The bug.")) // See templates/property.
            .toList();
    if (classes.isEmpty()) {
      throw new IllegalStateException(guide + " has no class with imports");
    }
    for (String code : classes) {
      String name = className(code);
      String folder = name.endsWith("Test") ? "test" : "main";
      write("%s/src/%s/java/%s.java".formatted(template, folder, name), code);
    }
  }

  private static String className(String code) {
    Matcher declaration = CLASS.matcher(code);
    if (!declaration.find()) {
      throw new IllegalStateException("This example has imports, but no class:\n" + code);
    }
    return declaration.group(1);
  }
}
