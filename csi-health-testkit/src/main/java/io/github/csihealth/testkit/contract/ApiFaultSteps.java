package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.WRITES_HAVE_A_PRECONDITION;
import static io.github.csihealth.testkit.contract.StepContext.POLLS_TO_NOTICE_A_CHANGE;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.ServerInternals;
import io.github.csihealth.testkit.internal.backend.Hang;
import io.github.csihealth.testkit.internal.outage.PvcRequests;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/** The steps in which the API server fails, or in which a write races with another change. */
final class ApiFaultSteps {
  /** For how many polls the feature gate is disabled. At most half of them may cause a write. */
  private static final int GATE_POLLS = 20;

  /** How many timeouts a controller has to send a hanging write again. */
  private static final int TIMEOUTS_FOR_HANGING_WRITE = 4;

  private final StepContext context;
  private final InMemoryApiServer server;

  ApiFaultSteps(StepContext context) {
    this.context = context;
    server = context.environment().server();
  }

  void failWrite(Fault fault) {
    server.failNext(1, context.getOrCreateClaim()::isWrittenBy, fault);
    context.reportConditions();
  }

  /** Holds the first write until the controller sends it again, and then cuts its connection. */
  void hangWrite() throws Exception {
    Duration timeout = context.options().timeout;
    Duration limit = timeout.multipliedBy(TIMEOUTS_FOR_HANGING_WRITE);
    TestClaim target = context.getOrCreateClaim();
    var hang = new Hang();
    hang.arm(limit);
    server.failNext(1, request -> holdIfFirstWrite(request, target, hang), Fault.cut());
    target.report(context.step().report());
    try {
      context.await(hang::isOver, limit.plus(timeout));
      // If the step causes no write, nothing hangs, and that is no violation.
      if (hang.state() == Hang.State.LIMIT_REACHED) {
        throw new Violation(
            context.rule(),
            "the write was not sent again within %s. Set a request timeout".formatted(limit));
      }
    } finally {
      hang.disarm();
    }
  }

  /**
   * Blocks the server's thread if the request is the first write to the PVC, until a second write
   * arrives or the hang's limit has passed.
   *
   * @return whether this request was held
   */
  private static boolean holdIfFirstWrite(ApiRequest request, TestClaim target, Hang hang) {
    // The PVC serves as the key of the request, so any later write to it counts as a retry.
    return target.isWrittenBy(request) && hang.hold(target, /* isAbandoned= */ () -> false);
  }

  /** Disables the feature gate for a while, so that the API server drops the written health. */
  void disableGate() throws Exception {
    server.setVolumeHealthEnabled(false);
    context.reportConditions();
    context.runPolls(GATE_POLLS);
    if (context.getOrCreateClaim().writes() > GATE_POLLS / 2) {
      throw new Violation(
          context.rule(),
          "%s writes in %s polls, although the API server drops them. Pause after a 200 response that lacks the healthStatus, and try again within two hours"
              .formatted(context.getOrCreateClaim().writes(), GATE_POLLS));
    }
    server.setVolumeHealthEnabled(true);
    if (!context.environment().time().isSimulated()) {
      context.restartAndReport(); // Otherwise, the controller's next write may be minutes away.
    }
  }

  void resizeDuringWrite() {
    reportAndInterfere(context.getOrCreateClaim()::resize);
  }

  void recreateDuringWrite() {
    reportAndInterfere(this::recreateHealthy);
  }

  void endWatches() throws Exception {
    recreateUnwatched(/* meanwhile= */ () -> {});
  }

  void expireWatches() throws Exception {
    recreateUnwatched(server::expireWatches);
  }

  /**
   * Ends the watches, and recreates the PVC while new watches are held back. The change is a new
   * PVC and not a new report, so that a controller whose cache is behind has nothing to write.
   *
   * @param meanwhile runs last, before new watches are let through
   */
  private void recreateUnwatched(Runnable meanwhile) throws Exception {
    // First give the watches a bookmark, so that the controller may have to resume from one.
    // setUnusualReads makes the server send a bookmark after each change, such as this resize.
    ServerInternals.of(server).setUnusualReads(true);
    context.getOrCreateClaim().resize();
    context.runPolls(POLLS_TO_NOTICE_A_CHANGE);
    var watchesMayResume = new CountDownLatch(1);
    Runnable holdWatch =
        () -> {
          recordExercised();
          Uninterruptibles.awaitUninterruptibly(watchesMayResume);
        };
    context.environment().runBefore(ApiFaultSteps::isWatch, holdWatch);
    try {
      ServerInternals.of(server).setUnusualReads(false);
      server.closeWatches();
      context.recreateClaim();
      meanwhile.run();
    } finally {
      watchesMayResume.countDown();
    }
  }

  /**
   * Restarts the controller on lists with short pages, and then makes it list again with a token
   * that expires.
   */
  void shortenPages() throws Exception {
    // This shortens the pages until another step turns it off, or the history ends.
    ServerInternals.of(server).setUnusualReads(true);
    context.environment().runBefore(ApiFaultSteps::isListWithLimit, this::recordExercised);
    context.restartAndReport();
    context.convergence().awaitStoredHealth();
    context.convergence().awaitNoMoreWrites();
    // Expire a continue token only now, because a controller may exit if its first list fails.
    server.failNext(1, ApiFaultSteps::isContinuedList, Fault.status(410, "Expired"));
    server.expireWatches(); // Makes an informer list again.
    context.recreateClaim();
  }

  /** Ends the watches, fails the next read of PVCs and of PVs, and recreates the PVC. */
  void failReads() {
    context.environment().runBefore(PvcRequests::readsPvcsOrPvs, this::recordExercised);
    for (String resource : List.of(TestClaim.PVC_RESOURCE, TestClaim.PV_RESOURCE)) {
      server.failNext(
          1,
          request -> PvcRequests.readsPvcsOrPvs(request) && request.resource().equals(resource),
          Fault.status(503, "ServiceUnavailable"));
    }
    server.closeWatches();
    context.recreateClaim();
  }

  /**
   * Reports the step's conditions, and runs the action just before the server handles their first
   * write.
   */
  private void reportAndInterfere(Runnable action) {
    var hasInterfered = new AtomicBoolean();
    TestClaim target = context.getOrCreateClaim();
    // Only a change of statuses or reasons causes a write in this step. A change of messages alone
    // may be written later, or never.
    if (!Conditions.sameKeys(target.expectedConditions(), context.step().report())) {
      Predicate<ApiRequest> firstWriteOnly =
          request -> target.isWrittenBy(request) && !hasInterfered.getAndSet(true);
      context.environment().runBefore(firstWriteOnly, action);
    }
    target.report(context.step().report());
  }

  /**
   * Recreates the PVC on a healthy volume. The write in flight may land on the new PVC, unless
   * writes must have a precondition.
   */
  private void recreateHealthy() {
    TestClaim successor =
        context.claims().recreate(context.step().pvc(), List.of(), VolumeHealthStatus.ABSENT);
    if (context.rule() == WRITES_HAVE_A_PRECONDITION) {
      context.claims().forbidInheritedHealth();
    } else {
      successor.tolerate(stored -> true); // Allows any health for the rest of the step.
    }
  }

  /** Records that the controller sends the kind of request that this step is about. */
  private void recordExercised() {
    context.environment().observations().recordExercised(context.rule());
  }

  private static boolean isWatch(ApiRequest request) {
    return PvcRequests.readsPvcsOrPvs(request) && request.verb().equals("watch");
  }

  private static boolean isListWithLimit(ApiRequest request) {
    return PvcRequests.readsPvcsOrPvs(request)
        && request.verb().equals("list")
        && request.query().matches("(.*&)?limit=[1-9].*");
  }

  private static boolean isContinuedList(ApiRequest request) {
    return PvcRequests.readsPvcsOrPvs(request) && request.query().matches("(.*&)?continue=[^&].*");
  }
}
