package io.github.csihealth.reconcile.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.NodeHealthController;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Map;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("It captures a logger that other tests use.")
class NodeHealthControllerLogTest {

  @Test
  void problemsGoToTheSystemLoggerByDefault() {
    var lines = new ArrayList<String>();
    Logger logger = Logger.getLogger("io.github.csihealth.reconcile.NodeHealthController");
    logger.setFilter(line -> {
      lines.add(line.getLevel() + " " + line.getMessage());
      return false;
    });
    try {
      NodeHealthController.builder("node-1")
          .build()
          .report("uid", "data", Map.of("mount", VolumeHealthReport.HEALTHY), Instant.EPOCH);
    } finally {
      logger.setFilter(null);
    }

    assertThat(lines).singleElement().asString().startsWith("WARNING no health can be written");
  }
}
