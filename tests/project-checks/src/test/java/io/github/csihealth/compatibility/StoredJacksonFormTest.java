package io.github.csihealth.compatibility;

import static com.google.common.collect.ImmutableSortedMap.toImmutableSortedMap;
import static io.github.csihealth.ProjectFiles.ROOT;
import static java.util.Comparator.naturalOrder;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.reflect.TypeToken;
import io.github.csihealth.ProjectFiles;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.model.HealthDiff;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.testkit.cluster.TestCluster;
import io.github.csihealth.testkit.support.NativeMetadata;
import java.io.IOException;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What an application's own Jackson mapper has written of a public value, with any release, still
 * opens. Each line of a fixture file has the name of a type and its JSON. Never change the file of
 * a release.
 */
class StoredJacksonFormTest {
  private static final Path FIXTURES =
      ROOT.resolve("tests/project-checks/src/test/resources/jackson");

  /** The records that hold something without a JSON form, and that no mapper can read back. */
  private static final Set<Class<?>> NOT_STORABLE =
      Set.of(
          KubernetesApi.StreamingResponse.class, // An open stream
          NodeHealthPoller.Result.class, // A map whose keys are records
          TestCluster.class, // Protobuf messages, also in the next two
          TestCluster.Node.class,
          TestCluster.Volume.class);

  private static final ObjectMapper TREES = new ObjectMapper();

  private static Map<String, Class<?>> typesByName;

  private record Fixture(String file, String typeName, String json) {}

  @BeforeAll
  static void findTypes() throws IOException {
    typesByName =
        PublicApi.allTypes().stream()
            .filter(StoredJacksonFormTest::isValue)
            .filter(type -> !NOT_STORABLE.contains(type))
            .collect(toImmutableSortedMap(naturalOrder(), PublicApi::nameOf, type -> type));
    String name = System.getProperty("jackson.write");
    if (name != null) {
      Files.write(FIXTURES.resolve(name + ".txt"), currentFixtures());
    }
  }

  private static boolean isValue(Class<?> type) {
    return type.isRecord()
        || type.isEnum()
        || NativeMetadata.isAnnotatedFrom("com.fasterxml.jackson", type);
  }

  private static Set<String> currentFixtures() throws IOException {
    var lines = new TreeSet<String>();
    for (Map.Entry<String, Class<?>> type : typesByName.entrySet()) {
      for (Object sample : SampleValues.of(type.getValue())) {
        for (UserMapper mapper : UserMapper.ALL) {
          lines.add(type.getKey() + " " + mapper.write(sample));
        }
      }
    }
    return lines;
  }

  static Collection<Class<?>> types() {
    return typesByName.values();
  }

  @Test
  void eachTypeHasAFixture() throws IOException {
    assertThat(fixtures().stream().map(Fixture::typeName).distinct())
        .as("For a new type, run this test with -Djackson.write=unreleased")
        .containsAll(typesByName.keySet());
  }

  @ParameterizedTest
  @MethodSource("types")
  void eachMapperReadsEachFixtureWithNothingLost(Class<?> type) throws IOException {
    for (Fixture fixture : fixtures()) {
      if (fixture.typeName().equals(PublicApi.nameOf(type))) {
        assertOpens(fixture, type);
      }
    }
  }

  private static void assertOpens(Fixture fixture, Class<?> type) throws IOException {
    Object value = UserMapper.ALL.getFirst().read(fixture.json(), toRead(type));
    var rewritten = new ArrayList<JsonNode>();
    for (UserMapper mapper : UserMapper.ALL) {
      assertThat(mapper.read(fixture.json(), toRead(type))).as("%s", fixture).isEqualTo(value);
      rewritten.add(TREES.readTree(mapper.write(value)));
    }
    // Only the kind of mapper that wrote the fixture writes its times in the same format.
    JsonNode stored = TREES.readTree(fixture.json());
    assertThat(rewritten).as("%s", fixture).anyMatch(json -> hasAllOf(json, stored));
  }

  /** Whether the JSON equals the stored JSON, apart from fields that only it has. */
  private static boolean hasAllOf(JsonNode json, JsonNode stored) {
    if (stored.isObject()) {
      return stored
          .propertyStream()
          .allMatch(field -> hasAllOf(json.path(field.getKey()), field.getValue()));
    }
    if (!stored.isArray() || stored.size() != json.size()) {
      return json.equals(stored);
    }
    for (int i = 0; i < stored.size(); i++) {
      if (!hasAllOf(json.path(i), stored.get(i))) {
        return false;
      }
    }
    return true;
  }

  /** If this fails for a new component of a record, annotate it with {@code EmptyIfMissing}. */
  @ParameterizedTest
  @MethodSource("types")
  void eachMapperReadsWhatItHasWritten(Class<?> type) throws IOException {
    for (Object sample : SampleValues.of(type)) {
      for (UserMapper mapper : UserMapper.ALL) {
        String json = mapper.write(sample);
        assertThat(mapper.read(json, toRead(type))).as(json).isEqualTo(sample);
      }
    }
  }

  /** Jackson 3.0 and 3.1 treat a missing number or boolean as later versions treat a null one. */
  @ParameterizedTest
  @MethodSource("types")
  void aNullNumberOrBooleanIsZeroOrFalse(Class<?> type) throws IOException {
    Object empty = SampleValues.of(type).getLast();
    String json = UserMapper.ALL.getFirst().write(empty).replaceAll(":(0\\.0|0|false)", ":null");

    for (UserMapper mapper : UserMapper.ALL) {
      assertThat(mapper.read(json, toRead(type))).as(json).isEqualTo(empty);
    }
  }

  /** Returns the type to pass to a mapper that reads a sample of this class. */
  private static Type toRead(Class<?> type) {
    if (type == HealthDiff.class) {
      return new TypeToken<HealthDiff<VolumeHealthCondition>>() {}.getType();
    }
    return type.isEnum() ? type.arrayType() : type;
  }

  private static List<Fixture> fixtures() throws IOException {
    var fixtures = new ArrayList<Fixture>();
    for (Path file : ProjectFiles.under(FIXTURES)) {
      for (String line : Files.readAllLines(file)) {
        if (!line.startsWith("#")) {
          String[] parts = line.split(" ", 2);
          fixtures.add(new Fixture(file.getFileName().toString(), parts[0], parts[1]));
        }
      }
    }
    return fixtures;
  }
}
