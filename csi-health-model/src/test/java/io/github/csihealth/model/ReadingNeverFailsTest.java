package io.github.csihealth.model;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.TestJson.claimWithHealth;
import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** No parser throws on valid JSON, whatever values an object has in its fields. */
class ReadingNeverFailsTest {
  @Property
  void readingNeverFails(@ForAll("values") String value) {
    String json =
        """
        {"metadata": %1$s, "spec": %1$s, "status": {"healthStatus": %1$s, "volumeHealth": %1$s,
         "volumeStatuses": %1$s, "storageHealth": %1$s}}
        """
            .formatted(value);
    Claim claim = Claim.parse(json);
    assertThat(claimWithHealth(claim.health().toJson()).health()).isEqualTo(claim.health());
    Pod.parse(json)
        .volumeHealth()
        .forEach((name, health) -> assertThat(health.toJson(name, V1_37)).isNotEmpty());
    CsiNode.parse(json)
        .storageHealth()
        .forEach((name, health) -> assertThat(health.toJson(name)).isNotEmpty());
    assertThat(PersistentVolume.parse(json).isBoundTo(claim)).isFalse();
    assertThat(Claim.parse(value)).isNotNull();
    assertThat(Claim.parseList(value)).isNotNull();
    assertThat(Claim.parseList("{\"kind\": \"List\", \"items\": [" + value + "]}")).isNotNull();
  }

  /** JSON in which the names are right, and the values are anything. */
  @Provide
  Arbitrary<String> values() {
    return value(/* depth= */ 4);
  }

  private static Arbitrary<String> value(int depth) {
    Arbitrary<String> scalar =
        Arbitraries.of(
                "null",
                "true",
                "1e400",
                "\"\"",
                "\"2026-01-01T00:00:00+01:00\"",
                "\"Degraded\"",
                "\"\\ud83d\"",
                "\"A\"")
            .edgeCases(config -> config.none());
    if (depth == 0) {
      return scalar;
    }
    Arbitrary<String> name =
        Arbitraries.of(
            ("name uid status reason message healthStatus healthConditions lastTransitionTime"
                    + " accessMode accessModes volumeMode csi claimRef drivers")
                .split(" "));
    Arbitrary<String> value = Arbitraries.lazy(() -> value(depth - 1));
    Arbitrary<String> member = Combinators.combine(name, value).as("\"%s\":%s"::formatted);
    Arbitrary<String> list =
        value.list().ofMaxSize(3).map(items -> "[" + String.join(",", items) + "]");
    Arbitrary<String> object =
        member.list().ofMaxSize(6).map(members -> "{" + String.join(",", members) + "}");
    // Objects are twice as likely as the others.
    return Arbitraries.oneOf(scalar, list, object, object);
  }
}
