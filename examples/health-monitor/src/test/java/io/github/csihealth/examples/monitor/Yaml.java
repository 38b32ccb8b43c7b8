package io.github.csihealth.examples.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.Streams;
import java.util.List;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Reads YAML as JSON trees. */
public final class Yaml {
  private Yaml() {}

  public static JsonNode parse(String document) {
    return new JsonMapper().valueToTree(loader().loadFromString(document));
  }

  public static List<JsonNode> parseAll(String documents) {
    return Streams.stream(loader().loadAllFromString(documents))
        .<JsonNode>map(new JsonMapper()::valueToTree)
        .toList();
  }

  private static Load loader() {
    return new Load(LoadSettings.builder().build());
  }
}
