import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.w3c.dom.Document;
import org.w3c.dom.NodeList;

/**
 * Writes the licenses and notices of the bundled libraries, from their jars and POMs in the local
 * Maven repository. Texts that a project leaves out of its jars come from {@code <groupId>.txt}.
 *
 * <p>Arguments: the class path, the folder of those texts, and the file to write.
 */
final class ThirdPartyNotices {

  private static final Pattern LEGAL_FILE =
      Pattern.compile("(?i)(META-INF/(.+/)?)?[^/]*(LICENSE|NOTICE|COPYING)[^/]*(?<!\\.class)");
  private static final Pattern APACHE_2 = Pattern.compile("Apache.*2\\.0");

  private static final String SEPARATOR_LINE = "=".repeat(80);

  public static void main(String[] args) throws Exception {
    String classPath = args[0];
    Path supplementFolder = Path.of(args[1]);
    Path outputFile = Path.of(args[2]);

    var out = new StringBuilder("health-monitor.jar contains these libraries.");
    out.append(" The Apache License 2.0 is in LICENSE, and other texts follow the list.\n\n");
    Map<String, Set<String>> librariesByText = new LinkedHashMap<>();
    for (var library : thirdPartyJars(classPath).entrySet()) {
      String coordinates = library.getKey();
      Path jar = library.getValue();
      Pom pom = Pom.of(jar);
      List<String> licenses = pom.licenses();
      List<String> texts = textsIn(jar);
      Path supplement = supplementFolder.resolve(pom.ownOrParentValue("groupId") + ".txt");
      if (Files.exists(supplement)) {
        texts.add(Files.readString(supplement));
      }
      if (texts.isEmpty() && licenses.stream().noneMatch(APACHE_2.asPredicate())) {
        System.err.printf(
            "%s has the licenses %s, and no text in its jar. Add the text as %s%n",
            coordinates, licenses, supplement);
        System.exit(1);
      }
      out.append(coordinates + " (" + String.join("; ", licenses) + ")\n");
      for (String text : texts) {
        librariesByText
            .computeIfAbsent(text.replace("\r", "").stripTrailing(), key -> new TreeSet<>())
            .add(coordinates);
      }
    }
    librariesByText.forEach((text, libraries) -> out.append(section(libraries, text)));
    Files.createDirectories(outputFile.getParent());
    Files.writeString(outputFile, out);
  }

  /** Returns the jars of other projects, sorted by their Maven coordinates. */
  private static Map<String, Path> thirdPartyJars(String classPath) throws Exception {
    var jars = new TreeMap<String, Path>();
    for (String entry : classPath.split(File.pathSeparator)) {
      Path jar = Path.of(entry);
      if (entry.endsWith(".jar") && !jar.getFileName().toString().startsWith("csi-health-")) {
        jars.put(Pom.of(jar).coordinates(), jar);
      }
    }
    return jars;
  }

  /** Formats a text below a heading that names the libraries to which it applies. */
  private static String section(Set<String> libraries, String text) {
    return "\n"
        + String.join("\n", SEPARATOR_LINE, String.join("\n", libraries), SEPARATOR_LINE, text)
        + "\n";
  }

  /** Returns the contents of the license and notice files in a jar. */
  private static List<String> textsIn(Path jar) throws IOException {
    var texts = new ArrayList<String>();
    try (var zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (LEGAL_FILE.matcher(entry.getName()).matches()) {
          texts.add(new String(zip.getInputStream(entry).readAllBytes(), UTF_8));
        }
      }
    }
    return texts;
  }

  /** A POM in {@code <repository>/<group>/<artifact>/<version>}. */
  private record Pom(Path folder, Document xml) {

    static Pom of(Path jar) throws Exception {
      return readFrom(jar.getParent());
    }

    static Pom readFrom(Path folder) throws Exception {
      String name = folder.getParent().getFileName() + "-" + folder.getFileName() + ".pom";
      var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
      return new Pom(folder, parser.parse(folder.resolve(name).toFile()));
    }

    String coordinates() throws Exception {
      return ownOrParentValue("groupId")
          + ":"
          + ownOrParentValue("artifactId")
          + ":"
          + folder.getFileName();
    }

    /** Returns the names of this POM's licenses, or of those that it inherits. */
    List<String> licenses() throws Exception {
      List<String> names = valuesAt("licenses/license/name");
      return names.isEmpty() && !valuesAt("parent").isEmpty() ? parent().licenses() : names;
    }

    private Pom parent() throws Exception {
      // Up to the repository: a folder for each part of the group, the artifact and the version.
      int depth = ownOrParentValue("groupId").split("\\.").length + 2;
      return readFrom(
          folder
              .resolve("../".repeat(depth))
              .resolve(valueAt("parent/groupId").replace('.', '/'))
              .resolve(valueAt("parent/artifactId"))
              .resolve(valueAt("parent/version"))
              .normalize());
    }

    /**
     * Returns the first value at a path, or else the value at the same path in the {@code <parent>}
     * element.
     */
    String ownOrParentValue(String path) throws Exception {
      List<String> own = valuesAt(path);
      return (own.isEmpty() ? valuesAt("parent/" + path) : own).get(0);
    }

    private String valueAt(String path) throws Exception {
      return valuesAt(path).get(0);
    }

    /** Returns the texts of all elements at a path below {@code <project>}. */
    private List<String> valuesAt(String path) throws Exception {
      var xpath = XPathFactory.newInstance().newXPath();
      var nodes = (NodeList) xpath.evaluate("/project/" + path, xml, XPathConstants.NODESET);
      var values = new ArrayList<String>();
      for (int i = 0; i < nodes.getLength(); i++) {
        values.add(nodes.item(i).getTextContent().strip());
      }
      return values;
    }
  }
}
