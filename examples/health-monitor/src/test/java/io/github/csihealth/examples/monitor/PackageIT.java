package io.github.csihealth.examples.monitor;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import com.google.common.base.Splitter;
import com.google.common.collect.ObjectArrays;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The package for operators, unpacked: all that its program needs beside it is Java. */
@Timeout(600)
class PackageIT {

  @TempDir private static Path folder;

  /** A symbolic link to the launcher, outside of the package. */
  private static Path link;

  private static final Map<Path, Integer> MODES = new HashMap<>();

  @BeforeAll
  static void unpack() throws IOException {
    var archive = Path.of("target/health-monitor.tar.gz");
    try (var tar = new TarArchiveInputStream(new GZIPInputStream(Files.newInputStream(archive)))) {
      for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        if (entry.isFile()) {
          Path file = entry.resolveIn(home().getParent());
          Files.createDirectories(file.getParent());
          Files.copy(tar, file);
          file.toFile().setExecutable((entry.getMode() & 0100) != 0);
          MODES.put(file, entry.getMode() & 0777);
        }
      }
    }
    if (!OS.WINDOWS.isCurrentOs()) {
      link =
          Files.createSymbolicLink(folder.resolve("a link"), home().resolve("bin/health-monitor"));
    }
  }

  private static Path home() {
    return folder.resolve("a folder/health-monitor");
  }

  private static ProcessBuilder command(Map<String, String> environment, String... arguments) {
    var builder = new ProcessBuilder(ObjectArrays.concat(link.toString(), arguments));
    builder.environment().putAll(environment);
    return builder.directory(folder.toFile());
  }

  private static Program run(Map<String, String> environment, String... arguments) {
    return Program.spawn(command(environment, arguments));
  }

  @Test
  void eachScriptIsExecutableAndHasUnixLineEndings() {
    assertThat(MODES.keySet())
        .filteredOn(file -> contentOf(file.toFile(), ISO_8859_1).startsWith("#!"))
        .contains(home().resolve("bin/health-monitor"), home().resolve("deploy/helm/post-render"))
        .allSatisfy(script -> assertThat(MODES.get(script)).isEqualTo(0755))
        .allSatisfy(script -> assertThat(script).content(UTF_8).doesNotContain("\r"));
  }

  @Test
  void thePackageIncludesTheChart() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("chart"))) {
      assertThat(files.filter(Files::isRegularFile))
          .isNotEmpty()
          .allSatisfy(file -> assertThat(home().resolve(file)).hasSameBinaryContentAs(file));
    }
  }

  @Test
  void theNoticesNameEveryBundledLibrary() throws IOException {
    List<String> fragments;
    try (var monitor = new ZipFile(home().resolve("health-monitor.jar").toFile())) {
      fragments = noticeFragmentsOfLibrariesIn(monitor);
      assertThat(monitor.getInputStream(monitor.getEntry("META-INF/THIRD-PARTY.txt")))
          .hasBinaryContent(Files.readAllBytes(home().resolve("THIRD-PARTY.txt")));
      assertThat(monitor.getInputStream(monitor.getEntry("META-INF/LICENSE")))
          .hasBinaryContent(Files.readAllBytes(home().resolve("LICENSE")));
    }
    assertThat(fragments).hasSizeGreaterThan(50);
    assertThat(home().resolve("THIRD-PARTY.txt"))
        .content(UTF_8)
        .contains(fragments)
        .as("no list of licenses is empty")
        .doesNotContain(" ()\n");
  }

  @Test
  void theNoticesHaveTheTextsFromJarsAndFromEverySupplement() throws IOException {
    String notices = Files.readString(home().resolve("THIRD-PARTY.txt"));
    assertThat(notices)
        .contains(
            "The gRPC Authors",
            "The Netty Project",
            "The Prometheus Authors",
            "Raffaello Giulietti"); // An author whom the jar of jackson-core credits.
    try (Stream<Path> files = Files.list(Path.of("src/notices"))) {
      assertThat(files.filter(Files::isRegularFile))
          .isNotEmpty()
          .allSatisfy(file -> assertThat(notices).contains(Files.readString(file).strip()));
    }
  }

  @Test
  void aLibraryWithoutItsLicenseTextFailsTheBuild(@TempDir Path repository) throws Exception {
    Path version = Files.createDirectories(repository.resolve("example/library/1"));
    Files.writeString(
        version.resolve("library-1.pom"),
        """
        <project><groupId>example</groupId><artifactId>library</artifactId>
          <licenses><license><name>MIT</name></license></licenses></project>
        """);
    Path jar = version.resolve("library-1.jar");
    new ZipOutputStream(Files.newOutputStream(jar)).close();
    Process generator =
        new ProcessBuilder(
                "java",
                "src/notices/java/ThirdPartyNotices.java",
                jar.toString(),
                "src/notices",
                repository + "/out")
            .start();
    assertThat(generator.getErrorStream())
        .asString(UTF_8)
        .contains("example:library:1", "[MIT]", "example.txt");
    assertThat(generator.waitFor()).isEqualTo(1);
  }

  @Test
  @EnabledOnOs({OS.LINUX, OS.MAC})
  void theKubectlPluginRunsStatusUnderItsOwnName() throws Exception {
    Path plugin =
        Files.createSymbolicLink(
            folder.resolve("a plugin"), home().resolve("bin/kubectl-volume_health"));
    var builder = new ProcessBuilder(plugin.toString(), "--help").redirectErrorStream(true);
    builder.environment().put("JAVA_OPTS", "-XshowSettings:properties");
    Process process = builder.start();
    assertThat(process.getInputStream())
        .asString(UTF_8)
        .contains("health-monitor.name = kubectl volume-health\n", "--namespace");
    assertThat(process.waitFor()).isZero();
  }

  @Test
  @Tag("slow")
  @EnabledOnOs({OS.LINUX, OS.MAC})
  void theDemoRunsWithoutAWarning() throws Exception {
    Program program = run(Map.of(), "demo");
    assertThat(program.err()).isEmpty();
    assertThat(program.code()).as(program.out()).isZero();
  }

  @Test
  @EnabledOnOs({OS.LINUX, OS.MAC})
  void theSettingsOfTheJvmCanBeChanged() throws Exception {
    var options = Map.of("JAVA_OPTS", "-Xmx20m -XX:+PrintCommandLineFlags");
    assertThat(run(options, "--version").out())
        .contains("-XX:MaxHeapSize=" + 20 * 1024 * 1024 + " ", "-XX:+UseSerialGC ")
        .containsPattern("(?m)^health-monitor \\d+\\.\\d+\\.\\d+");
  }

  @Test
  @EnabledOnOs({OS.LINUX, OS.MAC})
  void javaToolOptionsCanSelectAnotherGarbageCollector() throws Exception {
    var options = Map.of("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC", "JAVA_OPTS", "-XX:-UseSerialGC");
    Program program = run(options, "--version");
    assertThat(program.out()).as(program.err()).startsWith("health-monitor ");
  }

  @Test
  @EnabledOnOs({OS.LINUX, OS.MAC})
  void sigtermStopsTheSidecar() throws Exception {
    try (var server = InMemoryApiServer.start();
        var driver = FakeDriver.start()) {
      Files.writeString(folder.resolve("kubeconfig"), server.kubeconfig());
      Process monitor =
          command(Map.of(), "run", "--kubeconfig=kubeconfig", "--csi-address=" + driver.endpoint())
              .start();
      try {
        BufferedReader log = monitor.errorReader(UTF_8);
        assertThat(log.readLine()).containsPattern(" health-monitor \\d+\\.\\d+\\.\\d+");
        // A shell would exit with the same code, and leave the JVM running.
        assertThat(monitor.descendants()).as("the JVM has replaced the launcher").isEmpty();
        monitor.destroy();
        assertThat(monitor.waitFor()).as("128 + SIGTERM").isEqualTo(143);
      } finally {
        monitor.descendants().forEach(ProcessHandle::destroyForcibly);
        monitor.destroyForcibly();
      }
    }
  }

  @Test
  @EnabledOnOs({OS.LINUX, OS.MAC})
  void theLauncherNamesTheRequiredJavaVersion() throws Exception {
    Path java = folder.resolve("bin/java");
    var environment = Map.of("JAVA_HOME", folder.toString());
    Program missing = run(environment, "demo");
    assertThat(missing.code()).isEqualTo(1);
    assertThat(missing.err())
        .isEqualTo("error: Java 25 or later is needed, but " + java + " is missing\n");

    Files.createDirectory(java.getParent());
    Files.writeString(java, "#!/bin/sh\necho 'openjdk version \"24.0.2\" 2025-07-15' >&2\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
    Program old = run(environment, "demo");
    assertThat(old.code()).isEqualTo(1);
    assertThat(old.err())
        .isEqualTo("error: Java 25 or later is needed, but " + java + " is version 24\n");
  }

  /**
   * Returns a fragment of a notice, such as ":guava:33 (", for each third-party jar on the class
   * path that has a class in the monitor's jar.
   */
  private static List<String> noticeFragmentsOfLibrariesIn(ZipFile monitor) throws IOException {
    var libraries = new ArrayList<String>();
    for (String entry :
        Splitter.on(File.pathSeparator).split(System.getProperty("java.class.path"))) {
      String file = new File(entry).getName();
      if (!file.endsWith(".jar") || file.matches("(csi-health-|health-monitor).*")) {
        continue;
      }
      try (var jar = new ZipFile(entry)) {
        if (jar.stream()
            .map(ZipEntry::getName)
            .anyMatch(name -> name.endsWith(".class") && monitor.getEntry(name) != null)) {
          // Maven keeps a jar in <artifact>/<version>/.
          Path version = Path.of(entry).getParent();
          libraries.add(
              ":%s:%s (".formatted(version.getParent().getFileName(), version.getFileName()));
        }
      }
    }
    return libraries;
  }
}
