package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthStatusType;
import java.io.IOException;
import java.nio.file.Files;
import java.util.EnumSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files that list the statuses of a volume, and that no compiler checks. */
class StatusListsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          examples/health-monitor/chart/volume-alerts.yaml; - alert: CsiVolume<value>
          examples/health-monitor/chart/volume-alerts.yaml; csi_volume_health_status{status="<value>"}
          examples/health-monitor/deploy/dashboard.json;    "title": "<value>"
          examples/health-monitor/deploy/dashboard.json;    status=\\"<value>\\"
          docs/alerts.md;                                   | [`CsiVolume<value>`]
          docs/behavior.md;                                 `<value>`
          docs/drivers.md;                                  | `<NAME>` |
          docs/glossary.md;                                 `<value>`
          docs/model-and-engine.md;                         `<NAME>`
          README.md;                                        `<value>`
          """)
  void eachKnownStatusIsListed(String file, String pattern) throws IOException {
    String text = Files.readString(ROOT.resolve(file));

    for (var status : EnumSet.complementOf(EnumSet.of(VolumeHealthStatusType.UNKNOWN))) {
      String expected = pattern.replace("<value>", status.value()).replace("<NAME>", status.name());
      assertThat(text).withFailMessage("%s lacks: %s", file, expected).contains(expected);
    }
  }
}
