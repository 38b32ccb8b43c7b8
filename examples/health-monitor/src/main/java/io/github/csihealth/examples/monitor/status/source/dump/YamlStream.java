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

  /** The parser copies a long word each time that it refills its buffer. */
  private static final LoadSettings SETTINGS =
      LoadSettings.builder().setCodePointLimit(Integer.MAX_VALUE).setBufferSize(1 << 18).build();

  private record Anchored(JsonNode value, long size, int values, int height) {}

  private final Parser events;
  private final Map<Anchor, Anchored> anchors = new HashMap<>();
  private final ValueBudget budget;
  private int line;

  /** The total size of the values that the anchors of this document retain. */
  private long anchoredSize;

  /** The greatest depth in the value that is being read, with its aliases expanded. */
  private int deepest;

  /** The size of the value that is being read, with its aliases expanded. */
  private long size;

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
    size = 0;
    return read(0);
  }

  private JsonNode read(int depth) throws IOException {
    reach(depth);
    Token token = peek();
    var event = (NodeEvent) events.next();
    if (event instanceof AliasEvent alias) {
      Anchored anchored = anchors.get(alias.getAlias());
      if (anchored == null) {
        throw invalid();
      }
      grow(anchored.size);
      reach(depth + anchored.height);
      budget.add(anchored.values);
      return anchored.value;
    }
    long before = size;
    int keptBefore = budget.kept();
    int deepestBefore = deepest;
    deepest = depth;
    grow(1);
    if (depth == Limits.MAX_DEPTH && token != Token.SCALAR) {
      skipContent();
    }
    JsonNode value =
        switch (token) {
          case OBJECT -> readObject(depth + 1);
          case ARRAY -> readArray(depth + 1);
          default -> scalar((ScalarEvent) event);
        };
    if (event.getAnchor().isPresent()) {
      anchoredSize += size - before;
      if (anchoredSize > ValueBudget.MAX_VALUES) {
        throw new UnreadableException(
            "YAML anchors hold more than " + ValueBudget.MAX_VALUES + " characters");
      }
      anchors.put(
          event.getAnchor().get(),
          new Anchored(value, size - before, budget.kept() - keptBefore, deepest - depth));
    }
    deepest = Math.max(deepest, deepestBefore);
    return value;
  }

  /** Skips to the end of the list or map that has just begun. */
  private void skipContent() throws IOException {
    int depth = 0;
    for (Token token = peek(); depth > 0 || token != Token.END; token = peek()) {
      if (token == Token.END) {
        depth--;
      } else if (token != Token.SCALAR && ++depth > Limits.MAX_SKIPPED_DEPTH) {
        throw Limits.tooDeep(Limits.MAX_SKIPPED_DEPTH);
      }
      step();
    }
  }

  private void reach(int depth) throws UnreadableException {
    deepest = Math.max(deepest, depth);
    if (depth > Limits.MAX_DEPTH) {
      throw Limits.tooDeep(Limits.MAX_DEPTH);
    }
  }

  private JsonNode readObject(int depth) throws IOException {
    var object = budget.new Filling(NODES.objectNode());
    while (peek() != Token.END) {
      String name = read(depth).asText();
      JsonNode value = read(depth);
      if (name.equals("<<") && value.isContainerNode()) {
        for (JsonNode source : value.isArray() ? value : List.of(value)) {
          source
              .propertyStream()
              .filter(field -> !object.container.has(field.getKey()))
              .forEach(field -> object.add(field.getKey(), field.getValue()));
        }
      } else {
        object.add(name, value);
      }
    }
    step();
    return object.container;
  }

  private JsonNode readArray(int depth) throws IOException {
    var array = budget.new Filling(NODES.arrayNode());
    while (peek() != Token.END) {
      array.add("", read(depth));
    }
    step();
    return array.container;
  }

  private JsonNode scalar(ScalarEvent event) throws UnreadableException {
    String text = event.isDQuoted() ? event.getValue() : Yaml11Reader.restore(event.getValue());
    grow(text.length());
    if (!event.isPlain()) {
      return ValueBudget.text(text);
    }
    return switch (text) {
      case "", "~", "null" -> NODES.nullNode();
      case "true", "false" -> NODES.booleanNode(text.equals("true"));
      default -> {
        Long number = Longs.tryParse(text);
        yield number != null && number.toString().equals(text)
            ? NODES.numberNode(number)
            : ValueBudget.text(text);
      }
    };
  }

  private void grow(long amount) throws UnreadableException {
    size += amount;
    if (size > Limits.MAX_OBJECT_SIZE) {
      throw Limits.objectTooLarge();
    }
  }

  @Override
  public int line() {
    return line;
  }
}
