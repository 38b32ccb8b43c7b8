package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import io.github.csihealth.examples.monitor.status.source.dump.ValueStream.Token;
import java.io.IOException;
import java.io.Reader;

/** Any number of JSON values in a row. */
final class JsonStream implements ValueStream {

  private static final JsonMapper JSON =
      new JsonMapper(
          JsonFactory.builder()
              .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
              .streamReadConstraints(
                  StreamReadConstraints.builder().maxNestingDepth(Limits.MAX_DEPTH).build())
              .build());

  private final JsonParser parser;
  private final ValueBudget budget;
  private boolean isPeeked;

  JsonStream(Reader text, ValueBudget budget) throws IOException {
    this.budget = budget;
    parser = JSON.createParser(text);
  }

  @Override
  public Token peek() throws IOException {
    JsonToken token;
    try {
      token = isPeeked ? parser.currentToken() : parser.nextToken();
      isPeeked = true;
    } catch (JsonProcessingException e) {
      throw invalid();
    }
    if (token == null || token.isStructEnd()) {
      return Token.END;
    }
    return switch (token) {
      case START_OBJECT -> Token.OBJECT;
      case START_ARRAY -> Token.ARRAY;
      default -> Token.SCALAR;
    };
  }

  @Override
  public void step() {
    isPeeked = false;
  }

  @Override
  public JsonNode read() throws IOException {
    peek();
    try {
      JsonNode value =
          parser.hasToken(JsonToken.FIELD_NAME)
              ? TextNode.valueOf(parser.currentName())
              : readCurrent();
      step();
      return value;
    } catch (JsonProcessingException e) {
      throw invalid();
    }
  }

  private JsonNode readCurrent() throws IOException {
    if (!parser.currentToken().isStructStart()) {
      return parser.hasToken(JsonToken.VALUE_STRING)
          ? ValueBudget.text(parser.getText())
          : JSON.readTree(parser);
    }
    boolean isObject = parser.isExpectedStartObjectToken();
    var filling = budget.new Filling(isObject ? JSON.createObjectNode() : JSON.createArrayNode());
    while (!parser.nextValue().isStructEnd()) {
      filling.add(isObject ? parser.currentName() : "", readCurrent());
    }
    return filling.container;
  }

  private UnreadableException invalid() {
    return parser.getParsingContext().getNestingDepth() > Limits.MAX_DEPTH
        ? Limits.tooDeep()
        : new UnreadableException("invalid or truncated JSON");
  }

  @Override
  public int line() {
    return parser.currentLocation().getLineNr() - 1;
  }
}
