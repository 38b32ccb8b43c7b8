package io.github.csihealth.examples.monitor.kubernetes;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.primitives.Doubles;
import com.google.common.primitives.Longs;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Parses a kubeconfig, or the output of a credential plugin, as kubectl does. Unlike in YAML 1.2,
 * {@code <<} merges mappings, the last of two equal keys counts, and {@code yes} is a boolean.
 */
final class KubectlYaml {
  /**
   * Limits the values after aliases are expanded. With aliases, a small file can have any number of
   * values.
   */
  private static final int MAX_VALUES = 2_000_000;

  /** Limits the nesting, because an alias can make a value contain itself. */
  private static final int MAX_DEPTH = 200;

  private static final Set<String> NULL = Set.of("", "~", "null", "Null", "NULL");
  private static final Set<String> TRUE =
      Set.of("true", "True", "TRUE", "y", "Y", "yes", "Yes", "YES", "on", "On", "ON");
  private static final Set<String> FALSE =
      Set.of("false", "False", "FALSE", "n", "N", "no", "No", "NO", "off", "Off", "OFF");

  /**
   * The fields in which all spellings of a boolean count. In other fields, a word such as {@code
   * no} stays text, because it may be a name.
   */
  private static final Set<String> BOOLEAN_FIELDS =
      Set.of("insecure-skip-tls-verify", "disable-compression", "provideClusterInfo");

  /**
   * The field name of a node that is not the value of a field: a document, a key or a list item.
   */
  private static final String NO_FIELD = "";

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  private static final JsonMapper JSON = new JsonMapper();
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  /** Says why a text cannot be read. The message quotes none of it. */
  static final class MalformedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MalformedException(String source, String problem) {
      super(source + " " + problem);
    }
  }

  private final String source;
  private int valueCount;

  private KubectlYaml(String source) {
    this.source = source;
  }

  /**
   * Parses JSON, or the first document of YAML. As in Go, a field that is null counts as absent.
   *
   * @param source the name of the text in errors
   * @throws MalformedException if the text is neither
   */
  static JsonNode parse(String source, String text) {
    String content = text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    // Try JSON first, because the YAML parser rejects JSON that has tabs.
    JsonNode tree = parseJson(content).orElseGet(() -> new KubectlYaml(source).parseYaml(content));
    removeNulls(tree);
    return tree;
  }

  /**
   * Returns empty if the text is not JSON. A scalar does not count, because Jackson stops after the
   * first value, which may be a quoted key of YAML.
   */
  private static Optional<JsonNode> parseJson(String text) {
    try {
      return Optional.of(JSON.readTree(text)).filter(tree -> !tree.isValueNode());
    } catch (JsonProcessingException e) {
      return Optional.empty();
    }
  }

  private static void removeNulls(JsonNode node) {
    Iterables.removeIf(node, JsonNode::isNull);
    node.forEach(KubectlYaml::removeNulls);
  }

  private JsonNode parseYaml(String text) {
    LoadSettings settings =
        LoadSettings.builder()
            .setCodePointLimit(Integer.MAX_VALUE)
            .setMaxAliasesForCollections(Integer.MAX_VALUE)
            .setBufferSize(text.length() + 1) // Avoids refills, which copy the current value.
            .build();
    try {
      Iterator<Node> documents = new Compose(settings).composeAllFromString(text).iterator();
      return documents.hasNext()
          ? convert(documents.next(), NO_FIELD, /* depth= */ 0)
          : NODES.objectNode();
    } catch (MarkedYamlEngineException e) {
      // The exception's message is left out, because it quotes the file.
      throw new MalformedException(
          source, "is not valid YAML" + describePosition(e.getProblemMark()));
    } catch (YamlEngineException e) {
      throw new MalformedException(source, "is not YAML text: save it as UTF-8");
    } catch (StackOverflowError e) { // The parser is recursive, and has no limit of its own.
      throw new MalformedException(source, "is nested more than " + MAX_DEPTH + " levels deep");
    }
  }

  private static String describePosition(Optional<Mark> mark) {
    return mark.map(at -> " at line %d, column %d".formatted(at.getLine() + 1, at.getColumn() + 1))
        .orElse("");
  }

  private JsonNode convert(Node node, String field, int depth) {
    valueCount++;
    if (valueCount > MAX_VALUES || depth > MAX_DEPTH) {
      throw new MalformedException(
          source,
          "has more than %d values or %d levels once its aliases are expanded"
              .formatted(MAX_VALUES, MAX_DEPTH));
    }
    if (node instanceof MappingNode mapping) {
      return convertMapping(mapping, depth);
    }
    if (node instanceof SequenceNode sequence) {
      ArrayNode items = NODES.arrayNode();
      sequence.getValue().forEach(item -> items.add(convert(item, NO_FIELD, depth + 1)));
      return items;
    }
    return convertScalar((ScalarNode) node, field);
  }

  private ObjectNode convertMapping(MappingNode mapping, int depth) {
    ObjectNode object = NODES.objectNode();
    for (NodeTuple entry : mapping.getValue()) {
      String key = convert(entry.getKeyNode(), NO_FIELD, depth + 1).asText();
      JsonNode value = convert(entry.getValueNode(), key, depth + 1);
      if (key.equals("<<")) {
        merge(object, value, entry.getKeyNode());
      } else {
        object.set(key, value);
      }
    }
    return object;
  }

  /**
   * Merges the value of a {@code <<} key into a mapping. Merged keys replace those above the {@code
   * <<}. If the value is a list of mappings, the first one with a key wins.
   */
  private void merge(ObjectNode target, JsonNode value, Node key) {
    List<JsonNode> mappings =
        value.isArray() ? ImmutableList.copyOf(value).reverse() : List.of(value);
    for (JsonNode merged : mappings) {
      if (!(merged instanceof ObjectNode mapping)) {
        throw new MalformedException(
            source, "has a << whose value is not a mapping" + describePosition(key.getStartMark()));
      }
      target.setAll(mapping);
    }
  }

  private static JsonNode convertScalar(ScalarNode node, String field) {
    String text = node.getValue();
    if (node.isPlain() && NULL.contains(text)) {
      return NODES.nullNode();
    }
    boolean mayBeBoolean = node.getTag().equals(Tag.BOOL) || BOOLEAN_FIELDS.contains(field);
    if (mayBeBoolean && (TRUE.contains(text) || FALSE.contains(text))) {
      return NODES.booleanNode(TRUE.contains(text));
    }
    if (node.getTag().equals(Tag.INT)) {
      Long integer = Longs.tryParse(text);
      if (integer != null) {
        return NODES.numberNode(integer);
      }
    }
    if (node.getTag().equals(Tag.FLOAT)) {
      Double decimal = Doubles.tryParse(text);
      if (decimal != null) {
        return NODES.numberNode(decimal);
      }
    }
    return NODES.textNode(text);
  }
}
