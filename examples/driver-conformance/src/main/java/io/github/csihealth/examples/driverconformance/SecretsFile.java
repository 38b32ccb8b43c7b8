package io.github.csihealth.examples.driverconformance;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.BaseEncoding;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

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
    var reader = new SecretsFile();
    try {
      var in = new ByteArrayInputStream(Files.readAllBytes(file));
      // Read YAML nodes, so that a password such as 0123 or yes does not become a number or
      // boolean.
      for (Node root : new Compose(LoadSettings.builder().build()).composeAllFromInputStream(in)) {
        reader.readDocument(root);
      }
      if (reader.secrets.isEmpty()) {
        throw new IllegalArgumentException("it has no secrets");
      }
    } catch (NoSuchFileException e) {
      throw problem(file, "there is no such file");
    } catch (MarkedYamlEngineException e) {
      throw problem(
          file,
          e.getProblemMark()
              .map(mark -> "line " + (mark.getLine() + 1) + " cannot be read as YAML")
              .orElse("it cannot be read as YAML"));
    } catch (YamlEngineException e) {
      throw problem(file, "it is not valid text: save it as UTF-8");
    } catch (IOException e) {
      throw problem(file, "it cannot be opened (" + e.getClass().getSimpleName() + ")");
    } catch (IllegalArgumentException e) {
      throw problem(file, String.valueOf(e.getMessage()));
    }
    return Map.copyOf(reader.secrets);
  }

  /** Creates the exception without a cause, because the cause may quote the file. */
  private static IllegalArgumentException problem(Path file, String problem) {
    return new IllegalArgumentException("cannot read secrets from " + file + ": " + problem);
  }

  private void readDocument(Node root) {
    List<NodeTuple> entries = entries(root);
    boolean isSecret = false;
    for (NodeTuple entry : entries) {
      if (text(entry.getKeyNode()).equals("kind")) {
        isSecret = true;
        if (!text(entry.getValueNode()).equals("Secret")) {
          throw new IllegalArgumentException(line(entry.getKeyNode()) + " needs the kind Secret");
        }
      }
    }
    for (NodeTuple entry : entries) {
      Node value = entry.getValueNode();
      if (!isSecret) {
        // csi-sanity has a section for each call.
        if (value instanceof MappingNode) {
          entries(value).forEach(secret -> add(secret, text(secret.getValueNode())));
        } else {
          add(entry, text(value));
        }
      } else if (text(entry.getKeyNode()).equals("stringData")) {
        entries(value).forEach(secret -> add(secret, text(secret.getValueNode())));
      } else if (text(entry.getKeyNode()).equals("data")) {
        entries(value).forEach(secret -> add(secret, decoded(secret.getValueNode())));
      }
    }
  }

  private void add(NodeTuple entry, String value) {
    String before = secrets.put(text(entry.getKeyNode()), value);
    if (before != null && !before.equals(value)) {
      throw new IllegalArgumentException(
          line(entry.getKeyNode())
              + " has another value for the same key. All calls get the same secrets: keep one.");
    }
  }

  private static List<NodeTuple> entries(Node node) {
    if (node instanceof MappingNode mapping) {
      return mapping.getValue();
    }
    throw new IllegalArgumentException(line(node) + " needs keys and values, as in \"key: value\"");
  }

  private static String text(Node node) {
    if (node instanceof ScalarNode scalar) {
      return scalar.getTag().equals(Tag.NULL) ? "" : scalar.getValue();
    }
    throw new IllegalArgumentException(line(node) + " needs a text");
  }

  private static String decoded(Node node) {
    try {
      String text = text(node).replaceAll("\\s", "");
      byte[] bytes = BaseEncoding.base64().decode(text);
      checkArgument(
          text.length() <= BaseEncoding.base64().encode(bytes).length()); // Surplus padding.
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (IllegalArgumentException | CharacterCodingException e) {
      throw new IllegalArgumentException(
          line(node)
              + " is no text in Base64, as the data of a Secret is (plain text belongs in"
              + " stringData)");
    }
  }

  private static String line(Node node) {
    return node.getStartMark().map(mark -> "line " + (mark.getLine() + 1)).orElse("a line");
  }
}
