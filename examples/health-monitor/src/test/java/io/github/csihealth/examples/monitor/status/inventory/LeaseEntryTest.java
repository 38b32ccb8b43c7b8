package io.github.csihealth.examples.monitor.status.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LeaseEntryTest {

  @ParameterizedTest
  @CsvSource({
    // seconds since the renewal, is held
    "179,                         true",
    "180,                         false",
    "-179,                        true",
    "-180,                        false"
  })
  void aLeaseIsHeldWithinItsDurationOfTheLastRenewal(int secondsSinceRenewal, boolean isHeld)
      throws IOException {
    String lease =
        """
        {"kind": "Lease", "metadata": {"name": "agent"},
         "spec": {"holderIdentity": "node", "leaseDurationSeconds": 180, "renewTime": "1970-01-01T01:00:00.000000Z"}}
        """;
    Instant now = Instant.parse("1970-01-01T01:00:00Z").plusSeconds(secondsSinceRenewal);
    assertThat(LeaseEntry.of(new JsonMapper().readTree(lease)).isHeld(now)).isEqualTo(isHeld);
  }
}
