package io.github.csihealth.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Resources;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.w3c.dom.Document;

/** The shade plugin embeds the same jars that Maven puts on the class path of this test. */
class EmbeddedNoticesTest {

  /** Returns the other projects' artifacts that the POM embeds, such as {@code io.netty:*}. */
  static Stream<String> embeddedArtifacts() throws Exception {
    Document pom = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse("pom.xml");
    String includes = XPathFactory.newInstance().newXPath().evaluate("//artifactSet/includes", pom);
    return Stream.of(includes.strip().split("\\s+"))
        .filter(artifact -> !artifact.startsWith("io.github.csihealth:"));
  }

  @ParameterizedTest
  @MethodSource("embeddedArtifacts")
  void theNoticeNamesTheEmbeddedVersion(String artifact) throws Exception {
    String group = artifact.substring(0, artifact.indexOf(':'));
    String notice =
        Resources.toString(Resources.getResource("META-INF/embedded/" + group + ".txt"), UTF_8);
    String firstLine = notice.lines().findFirst().orElseThrow();

    assertThat(versionsOnTheClassPath(artifact))
        .isNotEmpty()
        .allSatisfy(version -> assertThat(firstLine).contains(" " + version + ","));
  }

  /** Maven stores each jar in the folder {@code <group>/<artifact>/<version>}. */
  private static List<String> versionsOnTheClassPath(String artifact) {
    String folder = artifact.replaceAll("[.:]", "/").replace("*", "[^/]+");
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .map(Path::of)
        .filter(jar -> jar.toUri().getPath().matches(".*/" + folder + "/[^/]+/[^/]+\\.jar"))
        .map(jar -> jar.getParent().getFileName().toString())
        .toList();
  }
}
