package io.github.csihealth.model;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.TestJson.json;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Iterators;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The form in which an application's own Jackson 2 or 3 writes and reads the model's values. */
class JacksonTest {
  private static final Instant TIME = Instant.parse("2026-03-01T10:00:00Z");
  private static final VolumeHealthCondition SLOW =
      new VolumeHealthCondition(DEGRADED, "Slow", "m");
  private static final StorageHealthCondition BUSY =
      new StorageHealthCondition(
          STORAGE_DEGRADED, "Busy", "", AccessMode.READ_WRITE_MANY, VolumeMode.BLOCK, TIME);
  private static final ObjectMapper JACKSON_2 = new ObjectMapper();
  private static final tools.jackson.databind.ObjectMapper JACKSON_3 =
      new tools.jackson.databind.ObjectMapper();

  /**
   * Add new ones at the end, because {@link #format3IsReadWhole} pairs them with the lines of a
   * file.
   */
  static Stream<Object> values() {
    var future = new VolumeHealthCondition(UNKNOWN, "New", "", /* statusText= */ "Frozen");
    return Stream.of(
        SLOW,
        future,
        BUSY,
        VolumeHealthStatus.ABSENT,
        VolumeHealthStatus.reportedHealthy(TIME),
        new VolumeHealthStatus(List.of(SLOW, future), TIME),
        StorageHealthStatus.ABSENT,
        StorageHealthStatus.reportedHealthy(TIME),
        StorageHealthStatus.ABSENT.with(BUSY),
        VolumeHealthReport.HEALTHY,
        VolumeHealthReport.UNKNOWN,
        VolumeHealthReport.of(SLOW.with("not valid", ""), future),
        VolumeHealthReport.combine(
            List.of(VolumeHealthReport.of(SLOW), VolumeHealthReport.of(future))),
        StorageHealthReport.HEALTHY,
        StorageHealthReport.UNKNOWN,
        StorageHealthReport.of(BUSY),
        new PodStorageHealth("p", List.of(), /* isReportedHealthy= */ true, TIME),
        new PodStorageHealth(
            "p",
            List.of(
                new PodStorageHealth.Finding(
                    "v", "c", PodStorageHealth.Source.NODE_STORAGE, DEGRADED, BUSY, TIME, null)),
            /* isReportedHealthy= */ false,
            null),
        new PodStorageHealth.Finding(
            "v", "", PodStorageHealth.Source.NODE, UNKNOWN, future, null, TIME));
  }

  @ParameterizedTest
  @MethodSource("values")
  void bothJacksonsWriteTheSameAndReadItBack(Object value) throws Exception {
    String json = JACKSON_2.writeValueAsString(value);
    assertThat(JACKSON_2.readTree(JACKSON_3.writeValueAsString(value)))
        .isEqualTo(JACKSON_2.readTree(json));
    assertBothRead(json, value);
  }

  @Test
  void aStorageReportKeepsAnUnrecognizedStatusWithTheReasonOfAFailedCheck() throws Exception {
    var frozen =
        new StorageHealthCondition(
            StorageHealthStatusType.UNKNOWN, "HealthUnknown", "", null, null, null, "Frozen");
    var report = StorageHealthReport.of(frozen);

    assertBothRead(JACKSON_2.writeValueAsString(report), report);
  }

  @Test
  void aReportKeepsAFailedCheckBesideAFault() throws Exception {
    var volume = VolumeHealthReport.of(SLOW, new VolumeHealthCondition(UNKNOWN, "Timeout", ""));
    var storage =
        StorageHealthReport.of(
            BUSY, new StorageHealthCondition(StorageHealthStatusType.UNKNOWN, "Timeout", ""));

    for (HealthReport<?> report : List.of(volume, storage)) {
      assertThat(report.isUnknown()).isTrue();
      assertBothRead(JACKSON_2.writeValueAsString(report), report);
    }
  }

  @Test
  void aFailedCheckThatWasReadBackStillCountsInASum() throws Exception {
    String json = JACKSON_2.writeValueAsString(VolumeHealthReport.UNKNOWN);
    var failed = JACKSON_2.readValue(json, VolumeHealthReport.class);

    assertThat(VolumeHealthReport.of(SLOW).plus(failed).isUnknown()).isTrue();
  }

  @Property
  void everyStatusRoundTrips(@ForAll("statuses") Health<?> status) throws Exception {
    assertThat(JACKSON_2.readValue(JACKSON_2.writeValueAsString(status), status.getClass()))
        .isEqualTo(status);
    assertThat(JACKSON_3.readValue(JACKSON_3.writeValueAsString(status), status.getClass()))
        .isEqualTo(status);
  }

  @Provide
  Arbitrary<Health<?>> statuses() {
    return Arbitraries.oneOf(
        HealthArbitraries.volumeStatuses(), HealthArbitraries.storageStatuses());
  }

  /** Asserts that both Jacksons read the text, which may have single quotes, as this value. */
  private static void assertBothRead(String text, Object value) throws Exception {
    String json = json(text);
    assertThat(
            List.of(
                JACKSON_2.readValue(json, value.getClass()),
                JACKSON_3.readValue(json, value.getClass())))
        .allSatisfy(read -> assertThat(read).isEqualTo(value).hasToString(value.toString()));
  }

  @Test
  void theShapeIsThatOfKubernetes() throws Exception {
    var status = new VolumeHealthStatus(List.of(SLOW), TIME);
    assertThat(JACKSON_2.writeValueAsString(status)).isEqualTo(status.toJson());
    assertThat(JACKSON_2.writeValueAsString(VolumeHealthStatus.ABSENT))
        .isEqualTo("{\"healthConditions\":[]}");
  }

  /** Each is {@link #TIME}: as text, in seconds and in milliseconds. */
  @ParameterizedTest
  @ValueSource(strings = {"'2026-03-01T10:00:00Z'", "1772359200.000000000", "1772359200000"})
  void javaEnumNamesAndNumericTimesAreRead(String time) throws Exception {
    assertBothRead(
        "{'conditions':[{'status':'DEGRADED','reason':'Slow','message':'m','known':true}],'lastTransitionTime':%s}"
            .formatted(time),
        new VolumeHealthStatus(List.of(SLOW), TIME));
    assertBothRead(
        "{'conditions':[{'status':'STORAGE_DEGRADED','reason':'Busy','message':'','accessMode':'READ_WRITE_MANY','volumeMode':'BLOCK','lastTransitionTime':%s,'known':true}]}"
            .formatted(time),
        StorageHealthStatus.ABSENT.with(BUSY));
    // Whatever the flag says, JSON without a list of conditions cannot show that all is well.
    assertBothRead("{'unknown':false}", VolumeHealthReport.UNKNOWN);
    assertBothRead("{'unknown':false}", StorageHealthReport.UNKNOWN);
  }

  /**
   * The file has {@link #values} in format 3, as commit 0b0a909 wrote them. Never change a line of
   * it.
   */
  @Test
  void format3IsReadWhole() throws Exception {
    Iterator<Object> values = values().iterator();
    for (String line : Files.readAllLines(Path.of("src/test/resources/jackson-format-3.jsonl"))) {
      Object value = values.next();
      if (value instanceof HealthReport<?> report) {
        assertBothReadWithStoredProblems(line, report);
      } else {
        assertBothRead(line, value);
      }
    }
  }

  /** Asserts that both Jacksons read the conditions of this report, and the JSON's own problems. */
  private static void assertBothReadWithStoredProblems(String json, HealthReport<?> expected)
      throws Exception {
    var storedProblems = new ArrayList<String>();
    JACKSON_2.readTree(json).get("problems").forEach(text -> storedProblems.add(text.asText()));
    for (HealthReport<?> read :
        List.<HealthReport<?>>of(
            JACKSON_2.readValue(json, expected.getClass()),
            JACKSON_3.readValue(json, expected.getClass()))) {
      assertThat(read.state()).isEqualTo(expected.state());
      assertThat(read.faults()).isEqualTo(expected.faults());
      assertThat(read.unknownConditions())
          .isEqualTo(expected.unknownConditions())
          .hasToString(expected.unknownConditions().toString()); // equals ignores statusText.
      assertThat(read.problems()).isEqualTo(storedProblems);
    }
  }

  @Test
  void aPartlyUnknownReportKeepsItsConditionsAndTheWordingOfItsProblems() throws Exception {
    assertBothReadWithStoredProblems(
        """
        {"healthConditions": [{"status": "StorageDegraded", "reason": "Busy"},
                              {"status": "StorageHealthUnknown", "reason": "HealthUnknown"}],
         "problems": ["unknown status or mode, not written: StorageHealthUnknown/HealthUnknown"]}
        """,
        StorageHealthReport.UNKNOWN.after(
            StorageHealthReport.of(new StorageHealthCondition(STORAGE_DEGRADED, "Busy", ""))));
  }

  @Test
  void nullFieldsAreAbsent() throws Exception {
    assertBothRead(
        "{'healthConditions':null,'lastTransitionTime':null}", VolumeHealthStatus.ABSENT);
  }

  /** Values in which every string is empty. */
  static Stream<Object> valuesWithEmptyStrings() {
    var condition = new VolumeHealthCondition(DEGRADED, "", "");
    var backendCondition = new StorageHealthCondition(STORAGE_DEGRADED, "", "");
    var finding =
        new PodStorageHealth.Finding(
            "", "", PodStorageHealth.Source.NODE, DEGRADED, condition, null, null);
    var volume = new Pod.Volume("", "", /* isEphemeral= */ true, "");
    var status = VolumeHealthStatus.ABSENT.with(condition);
    return Stream.of(
        condition,
        backendCondition,
        status,
        StorageHealthStatus.ABSENT.with(backendCondition),
        finding,
        new PodStorageHealth("", List.of(finding), /* isReportedHealthy= */ false, null),
        new StatusCondition("", "", /* observedGeneration= */ 1, "", "", ""),
        new Claim("", "", "", "", "", /* isBound= */ true, status, List.of()),
        volume,
        new Pod("", "", "", Map.of(), List.of(), "", List.of(volume), Map.of(), Map.of(), true),
        new PersistentVolume("", "", "", "", /* isBound= */ true, Set.of(), VolumeMode.BLOCK),
        new CsiNode("", Set.of(), Map.of(), List.of()),
        new HealthPatch("", ""),
        new HealthSchedulingPolicy("", List.of(), List.of()));
  }

  @ParameterizedTest
  @MethodSource("valuesWithEmptyStrings")
  void aStringThatIsNullOrMissingIsReadAsEmpty(Object value) throws Exception {
    String withNulls = JACKSON_2.writeValueAsString(value).replace(":\"\"", ":null");
    assertBothRead(withNulls, value);

    JsonNode pruned = JACKSON_2.readTree(withNulls);
    removeNulls(pruned);
    assertBothRead(pruned.toString(), value);
  }

  private static void removeNulls(JsonNode json) {
    Iterators.removeIf(json.iterator(), JsonNode::isNull);
    json.forEach(JacksonTest::removeNulls);
  }

  @ParameterizedTest
  @MethodSource("values")
  void whatAMapperWritesWithoutEmptyValuesIsRead(Object value) throws Exception {
    var omitsEmpty = new ObjectMapper().setDefaultPropertyInclusion(JsonInclude.Include.NON_EMPTY);
    assertBothRead(omitsEmpty.writeValueAsString(value), value);
  }

  @ParameterizedTest
  @CsvSource({
    // timestamp, unit; 10^11 seconds after 1970 is in the year 5138
    "99999999999, SECONDS",
    "100000000000, MILLIS"
  })
  void aTimestampIsInSecondsUntilTheYear5138(long timestamp, ChronoUnit unit) throws Exception {
    assertBothRead(
        "{'lastTransitionTime':%s}".formatted(timestamp),
        VolumeHealthStatus.ABSENT.since(Instant.EPOCH.plus(timestamp, unit)));
  }

  @Test
  void aFindingWithoutASeverityIsUnknown() throws Exception {
    var finding = JACKSON_2.readValue("{}", PodStorageHealth.Finding.class);
    assertThat(finding.severity()).isEqualTo(UNKNOWN);
    assertThat(finding.source()).isEqualTo(PodStorageHealth.Source.NONE);
  }

  @Test
  void malformedHealthIsUnknown() throws Exception {
    assertThat(JACKSON_2.readValue("{\"healthConditions\": 5}", VolumeHealthStatus.class).state())
        .isEqualTo(HealthState.UNKNOWN);
  }

  /**
   * An application's Jackson inspects these classes. Before 2.18, it fails on the reports if their
   * superclass, {@code HealthReport}, has fields of Guava's types.
   */
  @ParameterizedTest
  @MethodSource("values")
  void reflectionSeesOnlyPublicAndStandardTypes(Object value) {
    assertThat(value.getClass().getSuperclass().getDeclaredFields())
        .noneMatch(field -> field.getType().getName().startsWith("com.google"));
    assertThat(value.getClass().getMethods())
        .allMatch(method -> Modifier.isPublic(method.getDeclaringClass().getModifiers()));
  }

  /**
   * A merge patch keeps each field that it omits. So empty values are written too, a null time as
   * "".
   */
  @Test
  void aRecoveryOverwritesWhatAMergePatchWouldKeep() throws Exception {
    assertThat(JACKSON_2.writeValueAsString(VolumeHealthReport.HEALTHY))
        .contains("\"problems\":[]");
    var recovered = new PodStorageHealth("p", List.of(), /* isReportedHealthy= */ false, null);
    String json = JACKSON_2.writeValueAsString(recovered);
    assertThat(json).contains("\"findings\":[]", "\"healthySince\":\"\"");
    assertBothRead(json, recovered);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'phase':'Bound','conditions':[],'healthStatus':%s}",
        "{'name':'data','healthStatus':%s}"
      })
  void theObjectAroundAHealthStatusGivesThatStatus(String around) throws Exception {
    for (var status :
        List.of(
            new VolumeHealthStatus(List.of(SLOW), TIME),
            VolumeHealthStatus.reportedHealthy(TIME))) {
      assertBothRead(around.formatted(status.toJson()), status);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'kind':'Status','status':'Failure','code':403}",
        "{'error':'timeout'}",
        "{'healthy':false}",
        "{'health_conditions':[{'status':'DataLoss'}],'lastTransitionTime':null}",
        "{'status':'DataLoss','reason':'Lost','lastTransitionTime':null}",
        "{'conditions':[],'volumeHealth':[{'healthConditions':[{'status':'DataLoss'}]}]}",
        "{'name':'n','storageHealth':[{'healthConditions':[{'status':'StorageDegraded'}]}]}",
        "{'name':'db-0','storage':{'findings':[{}]}}"
      })
  void anyOtherObjectIsUnknown(String text) throws Exception {
    String json = json(text);
    assertThat(
            List.of(
                JACKSON_2.readValue(json, VolumeHealthStatus.class).state(),
                JACKSON_3.readValue(json, StorageHealthStatus.class).state(),
                JACKSON_2.readValue(json, PodStorageHealth.class).state()))
        .containsOnly(HealthState.UNKNOWN);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{'name':'data'}",
        "{'name':'data','new':{'a':1}}",
        "{'lastTransitionTime':null,'new':1}",
        "{'healthConditions':[],'new':1,'newer':2}",
        "{'conditions':[],'new':1}",
        "{'healthy':true,'reportedHealthy':false}"
      })
  void aStatusWithoutConditionsStaysHealthy(String json) throws Exception {
    assertBothRead(json, VolumeHealthStatus.ABSENT);
    assertBothRead(json, StorageHealthStatus.ABSENT);
  }

  /** Jackson 3 ignores unknown fields, so it could return an empty value, without any fault. */
  @ParameterizedTest
  @ValueSource(classes = {HealthSchedulingPolicy.class, WorkloadHealth.class})
  void aKubernetesObjectIsNotReadAsAnEmptyValue(Class<?> type) {
    String object = json("{'metadata':{'name':'a'},'spec':{},'status':{}}");

    assertThatThrownBy(() -> JACKSON_3.readValue(object, type))
        .isInstanceOf(tools.jackson.databind.DatabindException.class);
  }

  @ParameterizedTest
  @CsvSource({"Healthy", "Degraded", "Failure"})
  void anObjectWithAStatusIsNoReport(String status) throws Exception {
    String json = "{\"status\": \"" + status + "\"}";
    assertThat(JACKSON_2.readValue(json, VolumeHealthReport.class))
        .isEqualTo(VolumeHealthReport.UNKNOWN);
    assertThat(JACKSON_2.readValue(json, StorageHealthReport.class))
        .isEqualTo(StorageHealthReport.UNKNOWN);
  }
}
