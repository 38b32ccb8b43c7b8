package io.github.csihealth.examples.monitor.alerts;

import io.github.csihealth.testkit.support.NeedsTools;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The alerts, on the histories in the folder {@code alerts} of the test resources. */
@NeedsTools("promtool")
class AlertsRealTest {

  @ParameterizedTest
  @ValueSource(
      strings = {"claims", "monitors", "writes", "node-volumes", "node-agents", "volume-alerts"})
  void alertsFireOnlyWhenTheirConditionHolds(String histories) throws Exception {
    AlertHistory.assertPasses("src/test/resources/alerts/" + histories + ".yaml");
  }
}
