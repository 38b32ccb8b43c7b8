package io.github.csihealth.examples.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.Streams;
import java.util.List;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Reads the Kubernetes objects in a YAML text with several documents. */
final class Manifests {
  private Manifests() {}

  static List<JsonNode> parse(String yaml) {
    return Streams.stream(new Load(LoadSettings.builder().build()).loadAllFromString(yaml))
        .<JsonNode>map(new JsonMapper()::valueToTree)
        .toList();
  }
}
