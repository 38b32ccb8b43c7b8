package io.github.csihealth.model;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The spellings and the order of the model's enums. */
class EnumsTest {
  private final ObjectMapper jackson2 = new ObjectMapper();
  private final tools.jackson.databind.ObjectMapper jackson3 =
      new tools.jackson.databind.ObjectMapper();

  @ParameterizedTest
  @ValueSource(
      classes = {
        VolumeHealthStatusType.class,
        StorageHealthStatusType.class,
        AccessMode.class,
        VolumeMode.class
      })
  void bothSpellingsAreReadAndTheJavaNameIsWritten(Class<? extends Enum<?>> type) throws Exception {
    for (Enum<?> constant : type.getEnumConstants()) {
      Object value = type.getMethod("value").invoke(constant);
      assertThat(type.getMethod("parse", String.class).invoke(null, value)).isSameAs(constant);
      for (String json : List.of("\"" + value + "\"", "\"" + constant.name() + "\"")) {
        assertThat((Object) jackson2.readValue(json, type)).isSameAs(constant);
        assertThat((Object) jackson3.readValue(json, type)).isSameAs(constant);
      }
      assertThat(
              List.of(jackson2.writeValueAsString(constant), jackson3.writeValueAsString(constant)))
          .containsOnly("\"" + constant.name() + "\"");
    }
  }

  @Test
  void jacksonReadsTheKubernetesSpellingAsAKey() throws Exception {
    assertThat(
            jackson2.readValue(
                "{\"DataLoss\": 1}", new TypeReference<Map<VolumeHealthStatusType, Integer>>() {}))
        .containsOnlyKeys(DATA_LOSS);
  }

  @Test
  void aTypoIsRejectedWithTheValidNames() {
    assertThatThrownBy(() -> VolumeHealthStatusType.parse("Dataloss"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage(
            "unrecognized status \"Dataloss\": use one of [DataLoss, Inaccessible, Degraded, Unknown]");
  }

  @Test
  void severitiesAreStrictlyOrdered() {
    var mildestFirst = List.of(UNKNOWN, DEGRADED, INACCESSIBLE, DATA_LOSS);
    for (VolumeHealthStatusType one : mildestFirst) {
      for (VolumeHealthStatusType other : mildestFirst) {
        assertThat(one.isMoreSevereThan(other))
            .isEqualTo(mildestFirst.indexOf(one) > mildestFirst.indexOf(other));
      }
    }
    assertThat(STORAGE_UNREACHABLE.isMoreSevereThan(STORAGE_DEGRADED)).isTrue();
    assertThat(STORAGE_DEGRADED.isMoreSevereThan(STORAGE_DEGRADED)).isFalse();
    assertThat(StorageHealthStatusType.UNKNOWN.isMoreSevereThan(STORAGE_DEGRADED)).isFalse();
  }
}
