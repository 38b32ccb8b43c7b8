package io.github.csihealth.testkit.apiserver.writes;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.List;

/**
 * What a kube-apiserver v1.37 does with a strategic merge patch of health.
 *
 * <p>The texts are JSON with single quotes, in which {@code Degraded/A} stands for a condition with
 * that status and reason. Each example lists its name, the stored health, the patch and the result.
 *
 * @param stored the health before the patch
 * @param patch the members of the status in the patch
 * @param code the status code of the response
 * @param result the health after it; that before it if the patch is rejected
 */
public record StrategicExample(
    String name, ResourceType type, String stored, String patch, int code, String result) {

  private static final String ORDER = "'$setElementOrder/healthConditions'";
  private static final String TIME = "'lastTransitionTime': '2025-01-01T00:00:00Z'";

  public static List<StrategicExample> all() {
    return List.of(
        conditions("a new status goes first", "Degraded/A", "DataLoss/B", "DataLoss/B, Degraded/A"),
        conditions(
            "another reason overwrites the first condition of its status",
            "Degraded/A, Degraded/B",
            "Degraded/C",
            "Degraded/C, Degraded/B"),
        conditions(
            "two reasons with one status become one condition",
            "DataLoss/A",
            "Degraded/A, Degraded/B",
            "Degraded/B, DataLoss/A"),
        conditions(
            "an empty list removes nothing, and groups the conditions by status",
            "Degraded/A, DataLoss/B, Degraded/C",
            "",
            "Degraded/A, Degraded/C, DataLoss/B"),
        conditions(
            "a changed condition keeps its place",
            "Degraded/A, DataLoss/B, Inaccessible/C",
            "DataLoss/D",
            "Degraded/A, DataLoss/D, Inaccessible/C"),
        conditions(
            "null removes a field of a condition",
            "{'status': 'Degraded', 'reason': 'A', 'message': 'm'}",
            "{'status': 'Degraded', 'message': null}",
            "Degraded/A"),
        conditions(
            "$patch: delete removes all conditions of a status",
            "Degraded/A, DataLoss/B, Degraded/C",
            "{'status': 'Degraded', 'reason': 'A', '$patch': 'delete'}",
            "DataLoss/B"),
        conditions(
            "$patch: replace in a list replaces the list",
            "DataLoss/A",
            "Degraded/A, Degraded/B, {'$patch': 'replace'}",
            "Degraded/A, Degraded/B"),
        claim(
            "the first write keeps two reasons with one status",
            "null",
            health("Degraded/A, Degraded/B"),
            health("Degraded/A, Degraded/B")),
        claim("null removes health", health("Degraded/A"), "null", "null"),
        claim(
            "$patch: replace in an object replaces the object",
            "{'healthConditions': [Degraded/A], " + TIME + "}",
            "{'$patch': 'replace', 'healthConditions': [DataLoss/B]}",
            health("DataLoss/B")),
        claim(
            "$patch: replace writes nothing if no health is stored",
            "null",
            "{'$patch': 'replace', 'healthConditions': [DataLoss/B]}",
            "null"),
        claim(
            "$patch: delete leaves an empty object",
            health("Degraded/A"),
            "{'$patch': 'delete'}",
            "{}"),
        claim(
            "$retainKeys removes the other fields",
            "{'healthConditions': [Degraded/A], " + TIME + "}",
            "{'$retainKeys': ['healthConditions'], 'healthConditions': [DataLoss/B]}",
            health("DataLoss/B, Degraded/A")),
        claim(
            "$setElementOrder sorts the conditions",
            health("Degraded/A, DataLoss/B"),
            "{" + ORDER + ": [{'status': 'DataLoss'}, {'status': 'Degraded'}]}",
            health("DataLoss/B, Degraded/A")),
        claim(
            "with $setElementOrder, a new condition can take the place of a deleted one",
            health("Degraded/A, DataLoss/B"),
            "{"
                + ORDER
                + ": [{'status': 'Inaccessible'}], 'healthConditions':"
                + " [Inaccessible/C, {'status': 'Degraded', '$patch': 'delete'}]}",
            health("DataLoss/B, Inaccessible/C")),
        rejected("a merge that makes a duplicate", health("Degraded/B"), 422),
        rejected("a condition without the merge key", health("{'reason': 'A'}"), 500),
        rejected("a deletion without the merge key", health("{'$patch': 'delete'}"), 500),
        rejected("an unknown $patch in a list", health("{'$patch': 'merge'}"), 500),
        rejected("an unknown $patch in an object", "{'$patch': 'merge'}", 500),
        rejected("$retainKeys that is no list", "{'$retainKeys': 'healthConditions'}", 400),
        rejected("a field that $retainKeys lacks", "{'$retainKeys': [], " + TIME + "}", 400),
        rejected(
            "a condition that $setElementOrder lacks",
            "{" + ORDER + ": [{'status': 'Degraded'}], 'healthConditions': [DataLoss/A]}",
            500),
        rejected(
            "$patch: replace after the end of $setElementOrder",
            "{"
                + ORDER
                + ": [{'status': 'DataLoss'}],"
                + " 'healthConditions': [DataLoss/A, {'$patch': 'replace'}]}",
            500),
        new StrategicExample(
            "$setElementOrder without any condition is rejected",
            BuiltInTypes.CLAIM,
            "{}",
            "'healthStatus': {" + ORDER + ": [{'status': 'Degraded'}], 'healthConditions': []}",
            500,
            "{}"),
        new StrategicExample(
            "the volumes of a pod are replaced",
            BuiltInTypes.POD,
            "[{'name': 'data', 'healthConditions': [Degraded/A]}, {'name': 'logs'}]",
            "'volumeHealth': [{'name': 'data', 'healthConditions': [DataLoss/B]}]",
            200,
            "[{'name': 'data', 'healthConditions': [DataLoss/B]}]"),
        new StrategicExample(
            "drivers are merged by name, and their conditions are replaced",
            BuiltInTypes.CSI_NODE,
            "[{'name': 'a', 'healthConditions': [StorageDegraded/A]}, {'name': 'b'}]",
            "'storageHealth': [{'name': 'a', 'healthConditions': [StorageUnreachable/B]}]",
            200,
            "[{'name': 'a', 'healthConditions': [StorageUnreachable/B]}, {'name': 'b'}]"),
        new StrategicExample(
            "$patch: delete removes one driver",
            BuiltInTypes.CSI_NODE,
            "[{'name': 'a'}, {'name': 'b'}]",
            "'$setElementOrder/storageHealth': [{'name': 'b'}],"
                + " 'storageHealth': [{'name': 'a', '$patch': 'delete'}]",
            200,
            "[{'name': 'b'}]"),
        new StrategicExample(
            "$patch: replace in the status replaces all drivers",
            BuiltInTypes.CSI_NODE,
            "[{'name': 'a'}]",
            "'$patch': 'replace', 'storageHealth': [{'name': 'b'}]",
            200,
            "[{'name': 'b'}]"));
  }

  /** An accepted patch of a PVC, in which each text is a list of conditions. */
  private static StrategicExample conditions(
      String name, String stored, String patch, String result) {
    return claim(name, health(stored), health(patch), health(result));
  }

  /** An accepted patch of a PVC, in which each text is a whole healthStatus. */
  private static StrategicExample claim(String name, String stored, String patch, String result) {
    return new StrategicExample(
        name, BuiltInTypes.CLAIM, stored, "'healthStatus': " + patch, 200, result);
  }

  /** A rejected patch of a PVC that has two Degraded conditions. */
  private static StrategicExample rejected(String what, String patch, int code) {
    String stored = health("Degraded/A, Degraded/B");
    return new StrategicExample(
        what + " is rejected",
        BuiltInTypes.CLAIM,
        stored,
        "'healthStatus': " + patch,
        code,
        stored);
  }

  private static String health(String conditions) {
    return "{'healthConditions': [" + conditions + "]}";
  }

  /** Parses a value in the notation of the examples. */
  static JsonNode json(String text) {
    return Rest.json(
        text.replaceAll("(\\w+)/([A-Z])\\b", "{'status': '$1', 'reason': '$2'}")
            .replace('\'', '"'));
  }

  /** JSON merge patches that store the health from before the patch, whatever is stored. */
  public List<JsonNode> setUp() {
    String status = "{'status': {'" + type.healthField(V1_37).jsonName() + "': %s}}";
    return List.of(json(status.formatted("null")), json(status.formatted(stored)));
  }

  public JsonNode body() {
    return json("{'status': {" + patch + "}}");
  }

  @Override
  public String toString() {
    return name;
  }
}
