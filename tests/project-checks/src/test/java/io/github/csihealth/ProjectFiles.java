package io.github.csihealth;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.List;

/** The files of this repository, for tests that read them. */
public final class ProjectFiles {

  /** This repository, unless {@code .ci/released/run} names its copy of the baseline. */
  public static final Path ROOT = Path.of(System.getProperty("csihealth.root", "../.."));

  private ProjectFiles() {}

  /** The main classes of a module, as this build has compiled them. */
  public static Path classesOf(String module) {
    Path ownOutput = Path.of(System.getProperty("csihealth.buildDirectory", "target"));
    Path output = Path.of("").toAbsolutePath().relativize(ownOutput.toAbsolutePath());
    return ROOT.resolve(module).resolve(output).resolve("classes");
  }

  /** The Java files in any {@code src/main} of the repository. */
  public static List<Path> mainSources() throws IOException {
    PathMatcher isMainSource = ROOT.getFileSystem().getPathMatcher("glob:**/src/main/**.java");
    return under(ROOT).stream().filter(isMainSource::matches).toList();
  }

  /** The files at any depth, except for build output, which other modules may be changing. */
  public static List<Path> under(Path directory) throws IOException {
    var files = new ArrayList<Path>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
      for (Path entry : entries) {
        if (!Files.isDirectory(entry, NOFOLLOW_LINKS)) {
          files.add(entry);
        } else if (!entry.endsWith("target") && !entry.endsWith(".git")) {
          files.addAll(under(entry));
        }
      }
    }
    return files;
  }
}
