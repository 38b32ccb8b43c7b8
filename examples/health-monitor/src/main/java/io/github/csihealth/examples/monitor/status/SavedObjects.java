package io.github.csihealth.examples.monitor.status;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.ExitException.Code;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/** The objects in a file that {@code kubectl get -o json} or {@code -o yaml} has written. */
final class SavedObjects {

  private static final JsonMapper JSON = new JsonMapper();

  private final Map<String, List<JsonNode>> byKind = new LinkedHashMap<>();
  private boolean isEmpty = true;

  private SavedObjects() {
    for (String kind : List.of("PersistentVolumeClaim", "Pod", "CSINode")) {
      byKind.put(kind, new ArrayList<>());
    }
  }

  /**
   * The claims, pods and CSINodes in JSON or YAML, by their kind. UTF-16 is what PowerShell writes.
   *
   * @param file the name of a file, or {@code -} for the standard input
   */
  static Map<String, List<JsonNode>> read(String file) throws ExitException {
    var saved = new SavedObjects();
    try {
      byte[] content =
          file.equals("-") ? System.in.readAllBytes() : Files.readAllBytes(Path.of(file));
      if (isJson(content)) {
        saved.add(JSON.readTree(content), "");
      } else {
        var settings = LoadSettings.builder().setCodePointLimit(Integer.MAX_VALUE).build();
        for (Object document :
            new Load(settings).loadAllFromInputStream(new ByteArrayInputStream(content))) {
          saved.add(JSON.valueToTree(document), "");
        }
      }
    } catch (IOException | YamlEngineException e) {
      throw unusable(file, Errors.describe(e));
    }
    if (saved.isEmpty) {
      throw unusable(file, "it has no objects");
    }
    return saved.byKind;
  }

  /** Skips byte order marks, which are negative here, and the zeros of UTF-16. */
  private static boolean isJson(byte[] content) {
    for (byte character : content) {
      if (character > ' ') {
        return character == '{' || character == '[';
      }
    }
    return false;
  }

  private static ExitException unusable(String file, String problem) {
    return new ExitException(
        Code.USAGE,
        "%s cannot be used (%s): write it with kubectl get pvc,pods,csinodes -A -o json"
            .formatted(file.equals("-") ? "the standard input" : file, problem));
  }

  /**
   * Adds an object, or those in a list.
   *
   * @param listed the kind of objects without one, as they are in lists of the API server
   */
  private void add(JsonNode node, String listed) {
    if (node.isArray()) {
      node.forEach(item -> add(item, listed));
    } else if (node.path("items").isArray()) {
      isEmpty = false;
      String items = node.path("kind").asText().replaceFirst("List$", "");
      node.get("items").forEach(item -> add(item, items));
    } else if (node instanceof ObjectNode object && object.path("metadata").has("name")) {
      isEmpty = false;
      String kind = object.path("kind").asText(listed);
      byKind.getOrDefault(kind, new ArrayList<>()).add(object.put("kind", kind));
    }
  }
}
