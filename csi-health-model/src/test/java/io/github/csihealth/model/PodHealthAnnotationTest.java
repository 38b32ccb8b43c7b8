package io.github.csihealth.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Maps;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PodHealthAnnotationTest {

  /** The annotation of the pod with the UID "a". */
  private static final String STORED =
      """
      {"podUid":"a","volumeHealth":[{"name":"data","healthConditions":[{"status":"Degraded",\
      "reason":"VolumeFull","message":"full"}],"lastTransitionTime":"2026-01-01T00:00:00Z"}]}\
      """;

  @Test
  void isReadWithItsSourceAndWrittenBack() throws Exception {
    Pod pod = pod("a", STORED);
    assertThat(pod.volumeHealth()).isEmpty();
    assertThat(PodStorageHealth.of(pod, List.of(), List.of(), null).findings())
        .singleElement()
        .hasToString("volume data: Degraded/VolumeFull (NODE_AGENT, since 2026-01-01T00:00:00Z)");
    JsonNode patch =
        new JsonMapper().readTree(PodHealthAnnotation.patch(pod, pod.annotatedHealth()).body());
    assertThat(patch.at("/metadata/annotations").path(PodHealthAnnotation.NAME).asText())
        .isEqualTo(STORED);
    assertThat(patch.at("/metadata/uid").asText()).isEqualTo("a");
  }

  @Test
  void theAnnotationOfAnotherPodIsIgnored() {
    assertProblemAndState(pod("b", STORED), HealthState.NOT_REPORTED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "[]", "{", "{\"podUid\": \"b\", \"volumeHealth\": 5}"})
  void aMalformedAnnotationIsUnknown(String annotation) {
    assertProblemAndState(pod("b", annotation), HealthState.UNKNOWN);
  }

  private static void assertProblemAndState(Pod pod, HealthState state) {
    assertThat(PodStorageHealth.of(pod, List.of(), List.of(), null).state()).isEqualTo(state);
    assertThat(pod.problems())
        .isNotEmpty()
        .allMatch(problem -> problem.contains(PodHealthAnnotation.NAME));
  }

  @Test
  void messagesAreDroppedIfTheAnnotationWouldBeTooLarge() {
    var health = VolumeHealthStatus.ABSENT.with(VolumeHealthCondition.abnormal("x".repeat(1000)));
    List<String> volumes = IntStream.range(0, 100).mapToObj(i -> "v" + i).toList();
    assertThat(PodHealthAnnotation.storable(Maps.toMap(volumes, name -> health)).values())
        .hasSize(100)
        .containsOnly(VolumeHealthStatus.ABSENT.with(VolumeHealthCondition.abnormal("")));
  }

  @Test
  void messagesStayUpToExactly64KiB() throws Exception {
    String uid = "6f1c2b0e-8a53-4d7e-9c41-0b7d5e3a9f12";
    // storable() leaves room for a UID of the usual length, so STORED must have one too.
    int sizeWithoutMessage = STORED.length() - "a".length() + uid.length() - "full".length();
    VolumeHealthStatus stored = pod("a", STORED).annotatedHealth().get("data");
    VolumeHealthCondition full = stored.conditions().get(0);
    String message = "x".repeat(64 * 1024 - sizeWithoutMessage);
    var fits = Map.of("data", stored.with(full.with(full.reason(), message)));
    var tooLarge = Map.of("data", stored.with(full.with(full.reason(), message + "x")));
    assertThat(PodHealthAnnotation.storable(fits)).isEqualTo(fits);
    JsonNode patch =
        new JsonMapper().readTree(PodHealthAnnotation.patch(pod(uid, ""), fits).body());
    assertThat(patch.at("/metadata/annotations").path(PodHealthAnnotation.NAME).asText())
        .hasSize(64 * 1024);
    assertThat(PodHealthAnnotation.storable(tooLarge))
        .isEqualTo(Map.of("data", stored.with(full.with(full.reason(), ""))));
  }

  @Test
  void theAnnotationIsRemovedOnceAllVolumesAreHealthy() {
    var health = Map.of("data", VolumeHealthStatus.reportedHealthy(null));
    assertThat(PodHealthAnnotation.patch(pod("a", STORED), health).body())
        .isEqualTo(
            "{\"metadata\":{\"uid\":\"a\",\"annotations\":{\"csihealth.github.io/volume-health\":null}}}");
  }

  @Test
  void aPodWithoutAUidOwnsNoAnnotation() {
    assertThat(pod("", STORED.replace("\"a\"", "\"\"")).annotatedHealth()).isEmpty();
  }

  @Test
  void aNamelessEntryWithoutConditionsMakesNoVolumeUnknown() {
    assertThat(pod("a", "{\"podUid\": \"a\", \"volumeHealth\": [{}]}").annotatedHealth()).isEmpty();
  }

  private static Pod pod(String uid, String annotation) {
    ObjectNode pod = JsonNodeFactory.instance.objectNode();
    pod.putObject("metadata")
        .put("uid", uid)
        .putObject("annotations")
        .put(PodHealthAnnotation.NAME, annotation);
    pod.putObject("spec")
        .putArray("volumes")
        .addObject()
        .put("name", "data")
        .putObject("csi")
        .put("driver", "disk");
    return Pod.fromTree(pod);
  }
}
