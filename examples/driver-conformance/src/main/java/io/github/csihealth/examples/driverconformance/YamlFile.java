package io.github.csihealth.examples.driverconformance;

import com.google.common.collect.Iterables;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/** Reads the YAML or JSON file of an option. Errors give line numbers, but never quote the file. */
final class YamlFile {

  private YamlFile() {}

  /**
   * Reads a file of plain keys and values, such as csi-sanity's file of volume parameters.
   *
   * @throws IllegalArgumentException if the file cannot be read; the message is meant for users
   */
  static Map<String, String> readMap(String contents, Path file) {
    return read(
        contents,
        file,
        documents -> {
          var map = new HashMap<String, String>();
          for (Node root : documents) {
            entries(root)
                .forEach(entry -> map.put(text(entry.getKeyNode()), text(entry.getValueNode())));
          }
          return map;
        });
  }

  /**
   * Passes the documents of a file to a reader, which may throw {@link IllegalArgumentException}.
   *
   * @param contents what the file holds, such as "secrets", for error messages
   */
  static <T> T read(String contents, Path file, Function<Iterable<Node>, T> reader) {
    try {
      var in = new ByteArrayInputStream(Files.readAllBytes(file));
      // Read YAML nodes, so that a value such as 0123 or yes does not become a number or boolean.
      var documents = new Compose(LoadSettings.builder().build()).composeAllFromInputStream(in);
      // Skip empty documents, such as the one that a trailing --- begins.
      return reader.apply(Iterables.filter(documents, document -> !isEmpty(document)));
    } catch (StackOverflowError e) { // The parser is recursive, and has no limit of its own.
      throw problem(contents, file, "it is nested too deeply");
    } catch (NoSuchFileException e) {
      throw problem(contents, file, "there is no such file");
    } catch (MarkedYamlEngineException e) {
      throw problem(
          contents,
          file,
          e.getProblemMark()
              .map(mark -> "line " + (mark.getLine() + 1) + " cannot be read as YAML")
              .orElse("it cannot be read as YAML"));
    } catch (YamlEngineException e) {
      throw problem(contents, file, "it is not valid text: save it as UTF-8");
    } catch (IOException e) {
      throw problem(contents, file, "it cannot be opened (" + e.getClass().getSimpleName() + ")");
    } catch (IllegalArgumentException e) {
      throw problem(contents, file, String.valueOf(e.getMessage()));
    }
  }

  private static boolean isEmpty(Node document) {
    return document instanceof ScalarNode && text(document).isEmpty();
  }

  /** Creates the exception without a cause, because the cause may quote the file. */
  private static IllegalArgumentException problem(String contents, Path file, String problem) {
    return new IllegalArgumentException(
        "cannot read " + contents + " from " + file + ": " + problem);
  }

  static List<NodeTuple> entries(Node node) {
    if (node instanceof MappingNode mapping) {
      return mapping.getValue();
    }
    throw new IllegalArgumentException(line(node) + " needs keys and values, as in \"key: value\"");
  }

  static String text(Node node) {
    if (node instanceof ScalarNode scalar) {
      return scalar.getTag().equals(Tag.NULL) ? "" : scalar.getValue();
    }
    throw new IllegalArgumentException(line(node) + " needs a text");
  }

  static String line(Node node) {
    return node.getStartMark().map(mark -> "line " + (mark.getLine() + 1)).orElse("a line");
  }
}
