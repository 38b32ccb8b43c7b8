package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.common.primitives.Longs;
import io.github.csihealth.examples.monitor.status.source.dump.ValueStream.Token;
import java.io.IOException;
import java.io.Reader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.parser.Parser;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/** Any number of YAML documents. Tags are ignored, so no scalar fails to convert. */
final class YamlStream implements ValueStream {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** The buffer is large, because the parser copies a long word each time that it refills it. */
  private static final int BUFFER_SIZE = 256 * 1024;

  /** The parser's own size limit is disabled, because {@link Limits} bounds the input. */
  private static final LoadSettings SETTINGS =
      LoadSettings.builder()
          .setCodePointLimit(Integer.MAX_VALUE)
          .setBufferSize(BUFFER_SIZE)
          .build();

  /** How many characters the anchors of one document may retain. */
  private static final int MAX_ANCHORED_CHARACTERS = 200_000;

  /** The key that merges other maps into a map. */
  private static final String MERGE_KEY = "<<";

  /**
   * A value with an anchor, and what each alias of it adds towards the limits.
   *
   * @param size its characters, as counted by {@link #expandedSize}
   * @param values what it takes of the {@link ValueBudget}
   * @param height how many levels its content has below it
   */
  private record Anchored(JsonNode value, long size, int values, int height) {}

  private final Parser events;
  private final Map<Anchor, Anchored> anchors = new HashMap<>();
  private final ValueBudget budget;
  private int line;

  /** The total size of the values that the anchors of this document retain. */
  private long anchoredSize;

  /** The greatest depth in the value that is being read, with its aliases expanded. */
  private int deepest;

  /**
   * The size of the value that is being read, with its aliases expanded: the characters of its
   * scalars, plus one for each node.
   */
  private long expandedSize;

  YamlStream(Reader text, ValueBudget budget) {
    this.budget = budget;
    events = new ParserImpl(SETTINGS, new StreamReader(SETTINGS, new Yaml11Reader(text)));
  }

  @Override
  public Token peek() throws IOException {
    while (true) {
      switch (peekEvent().getEventId()) {
        case MappingStart -> {
          return Token.OBJECT;
        }
        case SequenceStart -> {
          return Token.ARRAY;
        }
        case Scalar, Alias -> {
          return Token.SCALAR;
        }
        case MappingEnd, SequenceEnd, StreamEnd -> {
          return Token.END;
        }
        default -> {
          // A document begins or ends. Anchors are valid only within their document.
          anchors.clear();
          anchoredSize = 0;
          step();
        }
      }
    }
  }

  private Event peekEvent() throws IOException {
    try {
      Event event = events.peekEvent();
      event.getStartMark().ifPresent(mark -> line = mark.getLine());
      return event;
    } catch (YamlEngineException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      if (e instanceof MarkedYamlEngineException marked) {
        marked.getProblemMark().ifPresent(mark -> line = mark.getLine());
      }
      throw invalid();
    } catch (IllegalArgumentException e) { // Such as an escape with an invalid code point.
      throw invalid();
    }
  }

  private static UnreadableException invalid() {
    return new UnreadableException("invalid or truncated YAML");
  }

  @Override
  public void step() {
    events.next();
  }

  @Override
  public JsonNode read() throws IOException {
    expandedSize = 0;
    return read(/* depth= */ 0);
  }

  private JsonNode read(int depth) throws IOException {
    recordDepth(depth);
    Token token = peek();
    var event = (NodeEvent) events.next();
    if (event instanceof AliasEvent alias) {
      return readAlias(alias, depth);
    }
    if (event.getAnchor().isPresent()) {
      Anchored anchored = readAndMeasure(token, event, depth);
      rememberAnchor(event.getAnchor().get(), anchored);
      return anchored.value();
    }
    return readContent(token, event, depth);
  }

  /** Returns the anchored value, and counts it towards the limits as if it were repeated here. */
  private JsonNode readAlias(AliasEvent alias, int depth) throws UnreadableException {
    Anchored anchored = anchors.get(alias.getAlias());
    if (anchored == null) {
      throw invalid();
    }
    addToSize(anchored.size());
    recordDepth(depth + anchored.height());
    budget.spend(anchored.values());
    return anchored.value();
  }

  /** Reads a value, and measures how much it adds towards each limit. */
  private Anchored readAndMeasure(Token token, NodeEvent start, int depth) throws IOException {
    long sizeBefore = expandedSize;
    int mark = budget.mark();
    int deepestBefore = deepest;
    deepest = depth; // Measures the depth of this value alone.
    JsonNode value = readContent(token, start, depth);
    int height = deepest - depth;
    deepest = Math.max(deepest, deepestBefore);
    return new Anchored(value, expandedSize - sizeBefore, budget.spentSince(mark), height);
  }

  private void rememberAnchor(Anchor anchor, Anchored anchored) throws UnreadableException {
    anchoredSize += anchored.size();
    if (anchoredSize > MAX_ANCHORED_CHARACTERS) {
      throw new UnreadableException(
          "YAML anchors hold more than " + MAX_ANCHORED_CHARACTERS + " characters");
    }
    anchors.put(anchor, anchored);
  }

  /** Reads the map, list or scalar whose first event has just been consumed. */
  private JsonNode readContent(Token token, NodeEvent start, int depth) throws IOException {
    addToSize(1);
    if (depth == Limits.MAX_DEPTH && token != Token.SCALAR) {
      // This leaves only the end event, so readObject or readArray returns an empty container.
      skipContent();
    }
    return switch (token) {
      case OBJECT -> readObject(depth + 1);
      case ARRAY -> readArray(depth + 1);
      default -> readScalar((ScalarEvent) start);
    };
  }

  /** Skips the content of the list or map that has just begun, but not its end event. */
  private void skipContent() throws IOException {
    int depth = 0;
    for (Token token = peek(); depth > 0 || token != Token.END; token = peek()) {
      if (token == Token.END) {
        depth--;
      } else if (token != Token.SCALAR) {
        depth++;
      }
      if (depth > Limits.MAX_SKIPPED_DEPTH) {
        throw Limits.tooDeep(Limits.MAX_SKIPPED_DEPTH);
      }
      step();
    }
  }

  private void recordDepth(int depth) throws UnreadableException {
    deepest = Math.max(deepest, depth);
    if (depth > Limits.MAX_DEPTH) {
      throw Limits.tooDeep(Limits.MAX_DEPTH);
    }
  }

  private JsonNode readObject(int depth) throws IOException {
    var object = new BoundedContainer(NODES.objectNode(), budget);
    while (peek() != Token.END) {
      String name = read(depth).asText();
      JsonNode value = read(depth);
      if (name.equals(MERGE_KEY) && value.isContainerNode()) {
        mergeInto(object, value);
      } else {
        object.addField(name, value);
      }
    }
    step();
    return object.node();
  }

  /** Adds the fields of a map, or of a list of maps, that the object does not have yet. */
  private static void mergeInto(BoundedContainer object, JsonNode maps) {
    for (JsonNode source : maps.isArray() ? maps : List.of(maps)) {
      source
          .propertyStream()
          .filter(field -> !object.node().has(field.getKey()))
          .forEach(field -> object.addField(field.getKey(), field.getValue()));
    }
  }

  private JsonNode readArray(int depth) throws IOException {
    var array = new BoundedContainer(NODES.arrayNode(), budget);
    while (peek() != Token.END) {
      array.addElement(read(depth));
    }
    step();
    return array.node();
  }

  private JsonNode readScalar(ScalarEvent event) throws UnreadableException {
    String text = event.isDQuoted() ? event.getValue() : Yaml11Reader.restore(event.getValue());
    addToSize(text.length());
    if (!event.isPlain()) {
      return Limits.truncatedText(text);
    }
    return switch (text) {
      case "", "~", "null" -> NODES.nullNode();
      case "true", "false" -> NODES.booleanNode(text.equals("true"));
      default -> {
        // A number that would print differently, such as 007, stays text.
        Long number = Longs.tryParse(text);
        yield number != null && number.toString().equals(text)
            ? NODES.numberNode(number)
            : Limits.truncatedText(text);
      }
    };
  }

  private void addToSize(long amount) throws UnreadableException {
    expandedSize += amount;
    if (expandedSize > Limits.MAX_OBJECT_SIZE) {
      throw Limits.objectTooLarge();
    }
  }

  @Override
  public int line() {
    return line;
  }
}
