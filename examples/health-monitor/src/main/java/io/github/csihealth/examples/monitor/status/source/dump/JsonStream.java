package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import io.github.csihealth.examples.monitor.status.source.dump.ValueStream.Token;
import io.github.csihealth.model.KubernetesJson;
import java.io.IOException;
import java.io.Reader;

/** Any number of JSON values in a row. */
final class JsonStream implements ValueStream {

  private static final ObjectMapper JSON = KubernetesJson.newMapper();

  private final JsonParser parser;
  private final ValueBudget budget;

  /** Whether the parser's current token has been peeked at, but not consumed. */
  private boolean isPeeked;

  JsonStream(Reader text, ValueBudget budget) throws IOException {
    this.budget = budget;
    parser = JSON.createParser(text).disable(JsonParser.Feature.AUTO_CLOSE_SOURCE);
  }

  @Override
  public Token peek() throws IOException {
    JsonToken token;
    try {
      token = isPeeked ? parser.currentToken() : parser.nextToken();
      isPeeked = true;
    } catch (JsonProcessingException e) {
      throw invalid(e);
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
              : readCurrent(/* depth= */ 0);
      step();
      return value;
    } catch (JsonProcessingException e) {
      throw invalid(e);
    }
  }

  private JsonNode readCurrent(int depth) throws IOException {
    if (!parser.currentToken().isStructStart()) {
      return parser.hasToken(JsonToken.VALUE_STRING)
          ? Limits.truncatedText(parser.getText())
          : JSON.readTree(parser);
    }
    boolean isObject = parser.isExpectedStartObjectToken();
    var container =
        new BoundedContainer(isObject ? JSON.createObjectNode() : JSON.createArrayNode(), budget);
    if (depth == Limits.MAX_DEPTH) {
      parser.skipChildren();
      return container.node();
    }
    while (!parser.nextValue().isStructEnd()) {
      if (isObject) {
        container.addField(parser.currentName(), readCurrent(depth + 1));
      } else {
        container.addElement(readCurrent(depth + 1));
      }
    }
    return container.node();
  }

  /**
   * Converts an error of the parser. A violated constraint is always the depth limit of {@link
   * KubernetesJson#newMapper}, which equals {@link Limits#MAX_SKIPPED_DEPTH}. The mapper's limit on
   * the length of a token is never reached, because {@link Limits#MAX_OBJECT_SIZE} is lower.
   */
  private static UnreadableException invalid(JsonProcessingException cause) {
    return cause instanceof StreamConstraintsException
        ? Limits.tooDeep(Limits.MAX_SKIPPED_DEPTH)
        : new UnreadableException("invalid or truncated JSON");
  }

  @Override
  public int line() {
    return parser.currentLocation().getLineNr() - 1;
  }
}
