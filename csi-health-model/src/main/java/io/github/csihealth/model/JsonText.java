package io.github.csihealth.model;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ServiceLoader;
import java.util.regex.Pattern;

/** Reads JSON, and YAML where people write an object by hand. */
final class JsonText {

  private static final ObjectMapper JSON =
      KubernetesJson.newMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private static final Pattern YAML_FIELD =
      Pattern.compile("(?m)^[ {-]*+(?:apiVersion|kind|metadata|spec|status):");

  private JsonText() {}

  private static ObjectMapper mapper(JsonFactory format) {
    return new ObjectMapper(format).enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
  }

  /**
   * Reads JSON.
   *
   * @throws IllegalArgumentException if the text is none, or is deeper or has longer numbers than
   *     the parser takes
   */
  static JsonNode read(String text) {
    String content = withoutMark(text);
    try {
      return read(JSON, content);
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
   * @throws IllegalArgumentException as above, and for YAML if the application has no parser for it
   */
  static JsonNode readJsonOrYaml(String text) {
    String content = withoutMark(text);
    String start = content.stripLeading();
    boolean isJson = start.isEmpty() || start.startsWith("{") || start.startsWith("[");
    return read(isJson ? JSON : yaml(), content);
  }

  /** Programs of Windows begin files with a byte order mark. */
  private static String withoutMark(String text) {
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  /** The application brings it, so that those who need no YAML need no library for it. */
  private static ObjectMapper yaml() {
    return ServiceLoader.load(JsonFactory.class, JsonText.class.getClassLoader()).stream()
        .map(ServiceLoader.Provider::get)
        .filter(format -> format.getFormatName().equals("YAML"))
        .findFirst()
        .map(JsonText::mapper)
        .map(mapper -> mapper.enable(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY))
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "not JSON: to read YAML, add a dependency on"
                        + " com.fasterxml.jackson.dataformat:jackson-dataformat-yaml"));
  }

  private static JsonNode read(ObjectMapper mapper, String text) {
    try (JsonParser parser = mapper.createParser(text)) {
      return read(mapper, parser);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // Text has none.
    }
  }

  private static JsonNode read(ObjectMapper mapper, JsonParser parser) throws IOException {
    String format = mapper.getFactory().getFormatName();
    try {
      JsonNode root = mapper.readTree(parser);
      if (root == null) {
        throw new IllegalArgumentException("not " + format + ": the text is empty");
      }
      return root;
    } catch (JsonProcessingException e) {
      JsonLocation place = JacksonVersions.location(parser);
      throw new IllegalArgumentException(
          "%s: %s at line %d, column %d"
              .formatted(
                  JacksonVersions.isBeyondLimits(e)
                      ? format + " beyond the limits"
                      : "not " + format,
                  e.getOriginalMessage(),
                  place.getLineNr(),
                  place.getColumnNr()),
          e);
    }
  }
}
