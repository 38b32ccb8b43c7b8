package io.github.csihealth.reconcile.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Without a logger of the user's, a controller's problems go to the system logger. */
@Isolated("It captures loggers that other tests use.")
class DefaultLogTest {

  private static List<String> linesLoggedBy(Class<?> controller, Runnable action) {
    var lines = new ArrayList<String>();
    Logger logger = Logger.getLogger(controller.getName());
    logger.setFilter(line -> {
      lines.add(line.getLevel() + " " + line.getMessage());
      return false;
    });
    try {
      action.run();
    } finally {
      logger.setFilter(null);
    }
    return lines;
  }

  @Test
  void aNodeControllerLogsItsProblems() {
    List<String> lines =
        linesLoggedBy(
            NodeHealthController.class,
            () ->
                NodeHealthController.builder("node-1")
                    .build()
                    .report(
                        "uid", "data", Map.of("mount", VolumeHealthReport.HEALTHY), Instant.EPOCH));

    assertThat(lines).singleElement().asString().startsWith("WARNING no health can be written");
  }

  @Test
  void aPvcControllerLogsItsProblems() {
    var api = new FakeApiServer();
    api.create("data");
    var controller = ClaimHealthController.forDriver(FakeApiServer.DRIVER);
    controller.observeAll(List.of(api.claim("data")), List.of(api.volume("data")));

    List<String> lines =
        linesLoggedBy(
            ClaimHealthController.class,
            () -> controller.reportMissing(List.of("data"), Instant.EPOCH));

    assertThat(lines).singleElement().asString().startsWith("WARNING the driver no longer finds");
  }
}
