package io.github.csihealth.examples.driverconformance;

import static com.google.common.base.Preconditions.checkArgument;
import static io.github.csihealth.examples.driverconformance.YamlFile.entries;
import static io.github.csihealth.examples.driverconformance.YamlFile.line;
import static io.github.csihealth.examples.driverconformance.YamlFile.text;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.BaseEncoding;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;

/**
 * Reads secrets from a YAML or JSON file: Secrets as kubectl prints them, a csi-sanity secrets
 * file, or plain keys and values. All calls get the same secrets.
 *
 * <p>Error messages give line numbers, but never quote the file.
 */
final class SecretsFile {

  private final Map<String, String> secrets = new HashMap<>();

  private SecretsFile() {}

  /**
   * Reads the secrets in a file.
   *
   * @throws IllegalArgumentException if the file cannot be read; the message is meant for users
   */
  static Map<String, String> read(Path file) {
    return YamlFile.read("secrets", file, new SecretsFile()::readDocuments);
  }

  private Map<String, String> readDocuments(Iterable<Node> documents) {
    documents.forEach(this::readDocument);
    checkArgument(!secrets.isEmpty(), "it has no secrets");
    return Map.copyOf(secrets);
  }

  private void readDocument(Node root) {
    List<NodeTuple> entries = entries(root);
    if (isSecretManifest(entries)) {
      readSecretManifest(entries);
    } else {
      readPlainEntries(entries);
    }
  }

  /**
   * Returns whether the document is a Kubernetes Secret.
   *
   * @throws IllegalArgumentException if it is a Kubernetes object of another kind
   */
  private static boolean isSecretManifest(List<NodeTuple> entries) {
    boolean hasKind = false;
    for (NodeTuple entry : entries) {
      if (text(entry.getKeyNode()).equals("kind")) {
        hasKind = true;
        if (!text(entry.getValueNode()).equals("Secret")) {
          throw new IllegalArgumentException(line(entry.getKeyNode()) + " needs the kind Secret");
        }
      }
    }
    return hasKind;
  }

  private void readSecretManifest(List<NodeTuple> fields) {
    for (NodeTuple field : fields) {
      String name = text(field.getKeyNode());
      if (name.equals("stringData")) {
        addAll(field.getValueNode(), YamlFile::text);
      } else if (name.equals("data")) {
        addAll(field.getValueNode(), SecretsFile::decodeBase64);
      }
    }
  }

  /** Reads plain keys and values, or a csi-sanity file, which nests them in a section per RPC. */
  private void readPlainEntries(List<NodeTuple> entries) {
    for (NodeTuple entry : entries) {
      Node value = entry.getValueNode();
      if (value instanceof MappingNode) {
        addAll(value, YamlFile::text);
      } else {
        add(entry, text(value));
      }
    }
  }

  private void addAll(Node mapping, Function<Node, String> readValue) {
    entries(mapping).forEach(entry -> add(entry, readValue.apply(entry.getValueNode())));
  }

  private void add(NodeTuple entry, String value) {
    String before = secrets.put(text(entry.getKeyNode()), value);
    if (before != null && !before.equals(value)) {
      throw new IllegalArgumentException(
          line(entry.getKeyNode())
              + " has another value for the same key. All calls get the same secrets: keep one.");
    }
  }

  private static String decodeBase64(Node node) {
    try {
      String text = text(node).replaceAll("\\s", "");
      byte[] bytes = BaseEncoding.base64().decode(text);
      // Reject surplus "=" characters at the end, which Guava's decoder ignores.
      boolean hasSurplusPadding = text.length() > BaseEncoding.base64().encode(bytes).length();
      checkArgument(!hasSurplusPadding);
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (IllegalArgumentException | CharacterCodingException e) {
      throw new IllegalArgumentException(
          line(node)
              + " is no text in Base64, as the data of a Secret is (plain text belongs in"
              + " stringData)");
    }
  }
}
