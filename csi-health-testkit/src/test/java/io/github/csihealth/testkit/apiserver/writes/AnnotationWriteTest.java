package io.github.csihealth.testkit.apiserver.writes;

import static io.github.csihealth.testkit.apiserver.Rest.CLAIMS;
import static io.github.csihealth.testkit.apiserver.Rest.MERGE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writes of annotations. {@code DifferentialRealTest} shows that real servers respond the same. */
class AnnotationWriteTest {
  private static final String CLAIM = CLAIMS + "/data";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  @BeforeEach
  void createObjects() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");
  }

  @Test
  void aNullRemovesAnAnnotation() {
    annotate(CLAIM, "{\"a\": \"1\", \"b\": \"2\"}");
    annotate(CLAIM, "{\"a\": null, \"c\": null}");

    assertThat(annotations()).hasToString("{\"b\":\"2\"}");
  }

  @Test
  void aPatchOfTheStatusMayAlsoAnnotate() {
    annotate(CLAIM + "/status", "{\"a\": \"1\"}");

    assertThat(annotations()).hasToString("{\"a\":\"1\"}");
  }

  @Test
  void aPatchThatIsMeantForAnotherClaimIsRefused() {
    Rest.Answer answer =
        rest.patch(
            CLAIM, MERGE, "{\"metadata\": {\"uid\": \"other\", \"annotations\": {\"a\": \"1\"}}}");

    assertThat(answer.code()).isEqualTo(422);
    assertThat(answer.json().path("message").asText())
        .isEqualTo(
            "PersistentVolumeClaim \"data\" is invalid:"
                + " metadata.uid: Invalid value: \"other\": field is immutable");
    assertThat(annotations()).isEmpty();
  }

  @Test
  void allAnnotationsTogetherHaveALimit() {
    String half = "é".repeat(64 * 1024 - 1); // Two bytes less than half of the 256 KiB.
    assertThat(annotate(CLAIM, "{\"a\": \"" + half + "\"}").code()).isEqualTo(200);
    // The two names take two of the four bytes that are left.
    assertThat(annotate(CLAIM, "{\"b\": \"" + half + "12\"}").code()).isEqualTo(200);

    Rest.Answer tooLong = annotate(CLAIM, "{\"b\": \"" + half + "123\"}");

    assertThat(tooLong.code()).isEqualTo(422);
    assertThat(tooLong.json().path("message").asText())
        .isEqualTo(
            "PersistentVolumeClaim \"data\" is invalid:"
                + " metadata.annotations: Too long: may not be more than 262144 bytes");
  }

  private Rest.Answer annotate(String path, String annotations) {
    return rest.patch(path, MERGE, "{\"metadata\": {\"annotations\": " + annotations + "}}");
  }

  private JsonNode annotations() {
    return rest.get(CLAIM).json().at("/metadata/annotations");
  }
}
