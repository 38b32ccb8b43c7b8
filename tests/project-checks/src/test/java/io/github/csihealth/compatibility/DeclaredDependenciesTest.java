package io.github.csihealth.compatibility;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.ProjectFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPath;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Node;
import org.w3c.dom.NodeList;

/** Maven picks versions by depth and order, so any other declaration changes some host's jars. */
class DeclaredDependenciesTest {
  private static final Path LIST = ROOT.resolve("docs/api/dependencies.txt");

  /** A user's build gets those of a profile only if that activates itself. */
  private static final String DEPENDENCIES =
      "(/project | //profile[activation])/dependencies/dependency";

  private final XPath xpath = XPathFactory.newInstance().newXPath();

  @Test
  void thePublishedPomsDeclareWhatIsListed() throws Exception {
    var declared = new ArrayList<String>();
    for (String module :
        List.of("model", "reconcile", "proto", "grpc", "runtime", "testkit", "mount", "operator")) {
      declared.add("csi-health-" + module);
      for (Node dependency : nodes(DEPENDENCIES, publishedPom("csi-health-" + module))) {
        declared.add("  " + describe(dependency));
      }
    }

    assertThat(String.join("\n", declared))
        .as("Run tests/consumers/run, to see that no host breaks. Then update %s", LIST)
        .isEqualTo(String.join("\n", Files.readAllLines(LIST)));
  }

  private static Node publishedPom(String module) throws Exception {
    Path pom = ProjectFiles.classesOf(module).resolveSibling("pom.xml");
    return DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(pom.toFile());
  }

  private String describe(Node dependency) throws Exception {
    var words = new ArrayList<>(List.of(coordinates(dependency)));
    for (Node detail : nodes("type | classifier | scope", dependency)) {
      words.add(detail.getTextContent());
    }
    if (xpath.evaluate("optional", dependency).equals("true")) {
      words.add("optional");
    }
    for (Node exclusion : nodes("exclusions/exclusion", dependency)) {
      words.add("without " + coordinates(exclusion));
    }
    return String.join(" ", words);
  }

  private String coordinates(Node dependency) throws Exception {
    return xpath.evaluate("concat(groupId, ':', artifactId)", dependency);
  }

  private List<Node> nodes(String path, Node parent) throws Exception {
    var found = (NodeList) xpath.evaluate(path, parent, XPathConstants.NODESET);
    var nodes = new ArrayList<Node>();
    for (int i = 0; i < found.getLength(); i++) {
      nodes.add(found.item(i));
    }
    return nodes;
  }
}
