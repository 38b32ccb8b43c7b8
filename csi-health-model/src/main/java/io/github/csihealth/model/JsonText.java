package io.github.csihealth.model;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import io.github.csihealth.model.internal.json.JacksonCheck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ServiceLoader;
import java.util.regex.Pattern;

/** Parses JSON or YAML text into a tree, with error messages that say what is wrong and where. */
final class JsonText {

  /** Created on first use, so that the error for an old Jackson reaches each caller unwrapped. */
  private static final Supplier<ObjectMapper> JSON =
      Suppliers.memoize(
          () -> KubernetesJson.newMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS));

  /** Finds a top-level Kubernetes field with an unquoted name, which suggests YAML. */
  private static final Pattern YAML_FIELD =
      Pattern.compile("(?m)^[ {-]*+(?:apiVersion|kind|metadata|spec|status):");

  private JsonText() {}

  /**
   * Reads JSON.
   *
   * @throws IllegalArgumentException if the text is not JSON, or exceeds the limits of {@link
   *     KubernetesJson}
   */
  static JsonNode read(String text) {
    String content = withoutByteOrderMark(text);
    try {
      return parse(JSON.get(), content);
    } catch (IllegalArgumentException e) {
      if (!YAML_FIELD.matcher(content).find()) {
        throw e;
      }
      throw new IllegalArgumentException(
          e.getMessage()
              + ". The text looks like YAML: read it with Jackson's YAMLMapper, and pass the tree to fromTree",
          e);
    }
  }

  /**
   * Reads JSON or YAML.
   *
   * @throws IllegalArgumentException if the text is neither JSON nor YAML, if it exceeds the
   *     parser's limits, or if it is YAML and the application has no YAML parser
   */
  static JsonNode readJsonOrYaml(String text) {
    String content = withoutByteOrderMark(text);
    String start = content.stripLeading();
    boolean isJson = start.isEmpty() || start.startsWith("{") || start.startsWith("[");
    return parse(isJson ? JSON.get() : newYamlMapper(), content);
  }

  /** Removes a leading byte order mark, which Windows programs often write. */
  private static String withoutByteOrderMark(String text) {
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  /**
   * Returns a mapper for YAML. The parser is found with a {@link ServiceLoader}, so that only
   * applications that read YAML need its library.
   */
  private static ObjectMapper newYamlMapper() {
    JacksonCheck.requireSupportedVersion();
    for (JsonFactory format :
        ServiceLoader.load(JsonFactory.class, JsonText.class.getClassLoader())) {
      if (format.getFormatName().equals("YAML")) {
        return new ObjectMapper(format)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY);
      }
    }
    throw new IllegalArgumentException(
        "not JSON: to read YAML, add a dependency on"
            + " com.fasterxml.jackson.dataformat:jackson-dataformat-yaml");
  }

  private static JsonNode parse(ObjectMapper mapper, String text) {
    try (JsonParser parser = mapper.createParser(text)) {
      return parseTree(mapper, parser);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // Reading a String cannot fail.
    }
  }

  private static JsonNode parseTree(ObjectMapper mapper, JsonParser parser) throws IOException {
    String format = mapper.getFactory().getFormatName();
    try {
      JsonNode root = mapper.readTree(parser);
      if (root == null) {
        throw new IllegalArgumentException("not " + format + ": the text is empty");
      }
      return root;
    } catch (JsonProcessingException e) {
      JsonLocation place = parser.currentLocation();
      String summary =
          e instanceof StreamConstraintsException ? format + " beyond the limits" : "not " + format;
      throw new IllegalArgumentException(
          "%s: %s at line %s, column %s"
              .formatted(summary, e.getOriginalMessage(), place.getLineNr(), place.getColumnNr()),
          e);
    }
  }
}
