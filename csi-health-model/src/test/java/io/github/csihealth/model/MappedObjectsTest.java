package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.EnumNamingStrategies;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;

/** An application's mapper reads both a Kubernetes object and what a mapper has stored of it. */
class MappedObjectsTest {
  private static final ObjectMapper JACKSON_2 = new ObjectMapper();
  private static final JsonMapper JACKSON_3 = new JsonMapper();

  private static final String FAULT =
      "'healthConditions': [{'status': 'DataLoss', 'reason': 'Gone'}], 'lastTransitionTime': '2026-03-01T10:00:00Z'";

  enum Kind {
    PVC(
        Claim.class,
        Claim::parse,
        "PersistentVolumeClaim",
        """
        'metadata': {'namespace': 'shop', 'name': 'data', 'uid': 'u1', 'resourceVersion': '7',
          'creationTimestamp': '2026-01-01T00:00:00.125Z', 'labels': {'velero.io/restore-name': 'r'},
          'annotations': {'status': 'DATA_LOSS', 'my_Key': 'v', 'number': 5},
          'ownerReferences': [{'kind': 'Pod', 'uid': 'p1', 'controller': true}]},
        'spec': {'volumeName': 'pv-1'},
        'status': {'phase': 'Bound', 'healthStatus': {%s}}\
        """),
    POD(
        Pod.class,
        Pod::parse,
        "Pod",
        """
        'metadata': {'namespace': 'shop', 'name': 'db', 'uid': 'p1', 'labels': {'App_Name': 'db'}},
        'spec': {'nodeName': 'n1', 'volumes': [{'name': 'my_data', 'ephemeral': {}}, {'name': 'b', 'csi': {'driver': 'd'}}]},
        'status': {'phase': 'Running', 'volumeHealth': [{'name': 'my_data', %s}]}\
        """),
    PV(
        PersistentVolume.class,
        PersistentVolume::parse,
        "PersistentVolume",
        """
        'metadata': {'name': 'pv-1'},
        'spec': {'csi': {'driver': 'd', 'volumeHandle': 'v1'}, 'claimRef': {'uid': 'u1'}, 'volumeMode': 'Block',
          'accessModes': ['ReadWriteOncePod', 7, 7.5, 7000000000, false]},
        'status': {'phase': 'Bound'}\
        """),
    CSI_NODE(
        CsiNode.class,
        CsiNode::parse,
        "CSINode",
        """
        'metadata': {'name': 'n1'},
        'spec': {'drivers': [{'name': 'disk.example.com'}]},
        'status': {'storageHealth': [{'name': 'disk.example.com', 'healthConditions': [{'status': 'StorageDegraded', 'reason': 'Busy'}]}]}\
        """);

    final Class<?> type;
    final String withKind;
    final String withoutKind;

    @SuppressWarnings("ImmutableEnumChecker") // The functions are references to static methods.
    final Function<String, Object> parse;

    Kind(Class<?> type, Function<String, Object> parse, String kind, String fields) {
      this.type = type;
      this.parse = parse;
      withoutKind = json("{" + fields.replace("%s", FAULT) + "}");
      withKind = json("{'apiVersion': 'v1', 'kind': '" + kind + "', ") + withoutKind.substring(1);
    }
  }

  @ParameterizedTest
  @EnumSource
  void anythingWithMetadataIsReadAsParseReadsIt(Kind kind) throws Exception {
    var objects =
        new ArrayList<>(
            List.of(
                json("{'kind': 'Status', 'metadata': {}, 'status': 'Failure', 'code': 404}"),
                json("{'metadata': {}, 'items': []}"),
                json("{'metadata': {'name': null}, 'status': null}"),
                json("{'metadata': {}, 'name': 'a', 'health': {'healthConditions': []}}")));
    for (Kind any : Kind.values()) {
      objects.addAll(List.of(any.withKind, any.withoutKind));
    }
    for (String object : objects) {
      Object parsed = kind.parse.apply(object);
      assertBothRead(object, parsed);
      assertThat(JACKSON_2.convertValue(JACKSON_2.readTree(object), kind.type)).isEqualTo(parsed);
      assertThat(JACKSON_3.convertValue(JACKSON_3.readTree(object), kind.type)).isEqualTo(parsed);
    }
  }

  @Test
  void deepManagedFieldsDoNotOverflowTheStack() throws Exception {
    String deep = "{\"f:a\":".repeat(9_000) + "{}" + "}".repeat(9_000);
    String pvc =
        Kind.PVC.withKind.replace(
            "\"namespace\"", "\"managedFields\": [{\"fieldsV1\": " + deep + "}], \"namespace\"");

    assertThat(KubernetesJson.newMapper().readValue(pvc, Claim.class)).isEqualTo(Claim.parse(pvc));
  }

  @ParameterizedTest
  @EnumSource
  void whatAMapperWithAnySettingsHasStoredOpens(Kind kind) throws Exception {
    Object value = kind.parse.apply(kind.withKind);
    for (JsonMapper.Builder settings :
        List.of(
            JsonMapper.builder(),
            JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE),
            JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE),
            JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.LOWER_DOT_CASE),
            JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.UPPER_CAMEL_CASE),
            JsonMapper.builder().enumNamingStrategy(EnumNamingStrategies.LOWER_CAMEL_CASE),
            JsonMapper.builder()
                .enable(
                    EnumFeature.WRITE_ENUMS_USING_INDEX, EnumFeature.WRITE_ENUM_KEYS_USING_INDEX),
            JsonMapper.builder().enable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS),
            JsonMapper.builder()
                .enable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS)
                .disable(DateTimeFeature.WRITE_DATE_TIMESTAMPS_AS_NANOSECONDS))) {
      JsonMapper mapper = settings.build();
      String stored = mapper.writeValueAsString(value);

      assertThat(mapper.readValue(stored, kind.type)).as(stored).isEqualTo(value);
      assertBothRead(stored, value);
    }
  }

  @Test
  void whatASnakeCaseMapperOfTheLastReleaseHasStoredOpens() throws Exception {
    String stored =
        """
        {'namespace': 'shop', 'name': 'data', 'uid': 'u1', 'resource_version': '7', 'volume_name': 'pv-1',
         'is_bound': true, 'health': {%1$s}, 'problems': [], 'health_by_place': {'ANNOTATION': {%1$s}},
         'node_health': {'node_1': {%1$s}}, 'annotations': {'my_Key': 'v'},
         'health_not_before': '2026-01-01T00:00:00Z', 'owner_pod_uid': 'p1'}\
        """
            .formatted(FAULT);
    VolumeHealthStatus health = Claim.parse(Kind.PVC.withKind).health();

    assertBothRead(
        json(stored),
        new Claim(
            "shop",
            "data",
            "u1",
            "7",
            "pv-1",
            /* isBound= */ true,
            health,
            List.of(),
            Map.of(HealthPlace.ANNOTATION, health),
            Map.of("node_1", health),
            Map.of("my_Key", "v"),
            Instant.parse("2026-01-01T00:00:00Z"),
            "p1"));
  }

  @ParameterizedTest
  @EnumSource
  void aFieldThatADatabaseHasAddedIsIgnored(Kind kind) throws Exception {
    Object value = kind.parse.apply(kind.withKind);

    assertBothRead("{\"_id\": 1, " + JACKSON_3.writeValueAsString(value).substring(1), value);
  }

  @ParameterizedTest
  @EnumSource
  void otherJsonIsRejected(Kind kind) {
    var others =
        new ArrayList<>(
            List.of(
                json("{'error': 'Bad Gateway'}"),
                json("{'name': 'NotFound', 'message': 'no such object'}"),
                json("{'name': 5}"),
                json("{'metadata': null, 'status': {}}"),
                json("{'volumeMode': 'Tape'}"),
                // A tree of the other Jackson, which a mapper takes for a bean.
                json("{'array': false, 'nodeType': 'OBJECT'}")));
    for (Kind any : Kind.values()) {
      for (String part : List.of("spec", "status")) {
        others.add(JACKSON_3.readTree(any.withKind).get(part).toString());
      }
    }
    for (String other : others) {
      assertThatThrownBy(() -> JACKSON_2.readValue(other, kind.type), other)
          .hasMessageContaining("the JSON has no metadata");
      assertThatThrownBy(() -> JACKSON_3.readValue(other, kind.type), other)
          .hasMessageContaining("the JSON has no metadata");
    }
  }

  @Test
  void anEmptyObjectIsNoClaim() {
    assertThatThrownBy(() -> JACKSON_3.readValue("{}", Claim.class))
        .hasMessageContaining("its field health is missing");
  }

  private static void assertBothRead(String json, Object expected) throws Exception {
    assertThat(JACKSON_2.readValue(json, expected.getClass())).as(json).isEqualTo(expected);
    assertThat(JACKSON_3.readValue(json, expected.getClass())).as(json).isEqualTo(expected);
  }
}
