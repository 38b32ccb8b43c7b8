package io.github.csihealth.examples.monitor.controller;

import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static io.github.csihealth.examples.monitor.controller.MonitorRig.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** Events that the API server refuses. */
@Isolated("Other tests change the settings of the log.")
@Timeout(120)
class LostEventsTest {

  private MonitorRig rig;

  @BeforeEach
  void open() throws Exception {
    rig = new MonitorRig();
  }

  @AfterEach
  void close() throws Exception {
    rig.close();
  }

  @Test
  void thatEventsAreLostIsToldOnce() {
    var told = new ListAppender<ILoggingEvent>();
    told.start();
    var log = (Logger) LoggerFactory.getLogger(Notifier.class);
    log.addAppender(told);
    rig.server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("create", "events", ""),
        Fault.status(403, "Forbidden").withMessage("no events in shop"));
    rig.claim("a", SLOW);
    rig.claim("b", SLOW);
    rig.start();
    eventually("two are lost", () -> rig.server.requestCount("create", "events", "") >= 2);
    rig.awaitPolls(2);
    log.detachAppender(told);
    assertThat(List.copyOf(told.list))
        .extracting(ILoggingEvent::getFormattedMessage)
        .filteredOn(line -> line.contains("403 no events in shop"))
        .hasSize(1);
  }
}
