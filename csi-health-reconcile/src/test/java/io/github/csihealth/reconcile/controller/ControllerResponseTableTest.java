package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.controller.ControllerRequestKind.CSI_NODE_READ;
import static io.github.csihealth.reconcile.controller.ControllerRequestKind.POD_READ;
import static io.github.csihealth.reconcile.controller.ControllerRequestKind.PVC_EVENT_UPDATE;
import static io.github.csihealth.reconcile.controller.ControllerRequestKind.PVC_READ;
import static io.github.csihealth.reconcile.controller.ControllerRequestKind.REASON_OF_LATER_FAULT;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.LONGEST_BACKOFF_SECONDS;
import static io.github.csihealth.reconcile.fixtures.FailedResponse.Recurrence.LASTING;
import static io.github.csihealth.reconcile.fixtures.FailedResponse.Recurrence.ONCE;
import static io.github.csihealth.reconcile.fixtures.FailedResponse.Recurrence.ONCE_ALTHOUGH_APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.controller.ControllerRequestKind.Situation;
import io.github.csihealth.reconcile.fixtures.ControllerFixture;
import io.github.csihealth.reconcile.fixtures.FailedResponse;
import io.github.csihealth.reconcile.fixtures.FailedResponse.Recurrence;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A failed request of a controller holds up nothing else, for each kind of request and response. A
 * <em>verdict</em> is a rejection by the API server itself, which need not be retried soon. A
 * <em>later fault</em> is one that is reported after the failure.
 */
@Tag("exhaustive")
class ControllerResponseTableTest {
  /** Time for the first retry, and for the requests that follow it. */
  private static final int SOON_SECONDS = 10;

  /** The patches of a later fault need the object that these requests read. */
  private static final Set<ControllerRequestKind> READS = Set.of(PVC_READ, POD_READ, CSI_NODE_READ);

  @ParameterizedTest
  @EnumSource
  void theRightStateFollowsASingleFailureUnlessThatIsAVerdict(ControllerRequestKind kind) {
    for (Recurrence recurrence : List.of(ONCE, ONCE_ALTHOUGH_APPLIED)) {
      FailedResponse.checkEach(
          recurrence,
          response -> {
            var controller = new FaultyController(kind, response, recurrence);
            controller.runSecondsExpectingFailure(SOON_SECONDS);
            assertThat(controller.isDone() || response.isVerdict()).as("done").isTrue();
          });
    }
  }

  @ParameterizedTest
  @EnumSource
  void aSingleFailureHoldsUpNoLaterFault(ControllerRequestKind kind) {
    FailedResponse.checkEach(
        ONCE,
        response -> {
          var controller = new FaultyController(kind, response, ONCE);
          controller.runSecondsExpectingFailure(1);
          // A PVC is read with a patch, so a verdict can put off the read for an hour, and with it
          // the patch of the later fault. Other reads are retried soon.
          boolean mayHoldUpPatch = kind == PVC_READ && response.isVerdict();
          controller.reportAndCheckLaterFault(mayHoldUpPatch);
        });
  }

  @ParameterizedTest
  @EnumSource
  void aLastingFailureIsLoggedAndHoldsUpNoLaterFault(ControllerRequestKind kind) {
    FailedResponse.checkEach(
        LASTING,
        response -> {
          var controller = new FaultyController(kind, response, LASTING);
          controller.runSecondsExpectingFailure(2 * LONGEST_BACKOFF_SECONDS);
          // The backoff doubles from 1 second, so ten minutes have room for about ten attempts.
          // The backoff of an ended fault's Event starts over when the recovery has overtaken it.
          int maxAttempts = kind == ControllerRequestKind.PVC_EVENT_OF_AN_ENDED_FAULT ? 3 + 10 : 12;
          assertThat(controller.failures()).as("attempts").isLessThanOrEqualTo(maxAttempts);
          controller.checkLog();
          controller.reportAndCheckLaterFault(/* mayHoldUpPatch= */ READS.contains(kind));
        });
  }

  @ParameterizedTest
  @EnumSource
  void theRightStateFollowsTheEndOfALastingFailureUnlessThatIsAVerdict(ControllerRequestKind kind) {
    FailedResponse.checkEach(
        LASTING,
        response -> {
          var controller = new FaultyController(kind, response, LASTING);
          controller.runSecondsExpectingFailure(1);
          controller.fixture.healNetwork();
          controller.fixture.runSeconds(SOON_SECONDS);
          assertThat(controller.isDone() || response.isVerdict()).as("done").isTrue();
        });
  }

  /** A controller whose requests of one kind get a failed response, once or each time. */
  private static final class FaultyController {
    private final List<String> log = new ArrayList<>();
    private final ControllerRequestKind kind;
    private final FailedResponse response;
    private final Situation situation;
    final ControllerFixture fixture;
    private int failures;

    FaultyController(ControllerRequestKind kind, FailedResponse response, Recurrence recurrence) {
      this.kind = kind;
      this.response = response;
      situation = kind.setUp(log);
      fixture = situation.fixture();
      fixture.respondWith(request -> {
        boolean isOver = failures > 0 && recurrence != LASTING;
        if (!kind.matches(request) || isOver) {
          return fixture.api.handle(request);
        }
        failures++;
        if (recurrence == ONCE_ALTHOUGH_APPLIED) {
          fixture.api.handle(request);
        }
        return response.answer();
      });
    }

    void runSecondsExpectingFailure(int seconds) {
      fixture.runSeconds(seconds);
      if (failures == 0) {
        // Some reads are due only a second after the conflict that their situation sets up.
        fixture.runSeconds(1);
      }
      assertThat(failures).as("failed requests").isPositive();
    }

    int failures() {
      return failures;
    }

    boolean isDone() {
      return situation.isDone().getAsBoolean();
    }

    /** Checks that the log names the failure, and blames no cause that the response lacks. */
    void checkLog() {
      // An Event that has expired is simply created again.
      boolean isExpiry = kind == PVC_EVENT_UPDATE && response.status() == 404;
      // After a 404, the controller creates the Lease. The Lease exists, so the log has a 409.
      boolean isFalseAbsence =
          kind == ControllerRequestKind.HEARTBEAT_READ && response.status() == 404;
      if (isExpiry) {
        assertThat(isDone()).as("done").isTrue();
      } else {
        assertThat(log.toString())
            .containsPattern(isFalseAbsence ? "returned 409" : response.inMessage());
      }
      assertThat(log)
          .filteredOn(line -> line.contains(response.inMessage()))
          .allSatisfy(
              line -> assertThat(line).doesNotContainPattern(response.unsupportedCausesPattern()));
    }

    void reportAndCheckLaterFault(boolean mayHoldUpPatch) {
      situation.reportLaterFault().run();
      fixture.runSeconds(SOON_SECONDS);
      // The message of an Event has status/reason.
      assertThat(fixture.api.events().all().toString())
          .as("Events")
          .contains("/" + REASON_OF_LATER_FAULT);
      if (!mayHoldUpPatch) {
        String objects = fixture.api.claims().toString() + fixture.api.nodeObjects();
        assertThat(objects.contains(REASON_OF_LATER_FAULT))
            .as("the later fault is stored")
            .isTrue();
      }
    }
  }
}
