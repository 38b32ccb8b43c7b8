package io.github.csihealth.testkit.contract;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Comparators;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.history.Step;
import io.github.csihealth.testkit.internal.outage.ActiveOutage;
import io.github.csihealth.testkit.internal.outage.Outage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Leads the controller through an outage that hits several PVCs, and checks that it resumes. An
 * outage either fails each request <em>once</em>, or is <em>lasting</em> and fails the retries too.
 */
final class OutagePlayer {
  /**
   * The length of a lasting outage, which exceeds the retries that work queues allow by default. On
   * a simulated clock, these polls take days.
   */
  private static final int LASTING_POLLS = 20;

  /**
   * The polls after an outage in which delayed retries become due. On a simulated clock, they take
   * 40 minutes.
   */
  private static final int POLLS_FOR_OLD_RETRIES = 8;

  /** The real time in which delayed retries become due, if the controller retries in real time. */
  private static final Duration REAL_TIME_FOR_OLD_RETRIES = Duration.ofMillis(600);

  /**
   * The wait for the first failed request ends after more than this many polls, because a
   * controller may never send the kind of request that the outage fails.
   */
  private static final int POLLS_WITHOUT_FAILED_REQUEST = 3;

  private static final Duration FIRST_INTERVAL = Duration.ofSeconds(10);

  /**
   * The longest simulated time between polls. It lets a backoff without a cap grow beyond the time
   * that the controller gets to resume.
   */
  private static final Duration MAX_INTERVAL = Duration.ofDays(1);

  /** An outage ends early if a single start or poll blocks for this long. */
  private static final Duration MAX_BLOCKING = Duration.ofSeconds(2);

  /** How long a lasting outage takes in real time, unless the controller retries quickly. */
  private static final Duration REAL_LENGTH = Duration.ofMillis(1500);

  /** What a volume reports before the outage, once it has begun, and halfway through it. */
  private record Course(
      String pvc,
      List<VolumeHealthCondition> before,
      List<VolumeHealthCondition> atOnset,
      List<VolumeHealthCondition> halfway) {}

  private final StepContext context;
  private final Outage outage;
  private final boolean changesHealthHalfway;
  private final ActiveOutage active;
  private final List<VolumeHealthCondition> mild;
  private final List<Course> courses = new ArrayList<>();

  /**
   * The simulated time before the next poll of {@link #pollAtGrowingIntervals}. It doubles each
   * time.
   */
  private Duration interval = FIRST_INTERVAL;

  OutagePlayer(StepContext context) {
    this.context = context;
    Step step = context.step();
    outage = step.outage().orElseThrow();
    changesHealthHalfway = outage.reportsChange();
    ContractEnvironment environment = context.environment();
    active = new ActiveOutage(outage, environment.backend(), environment.server(), MAX_BLOCKING);

    List<VolumeHealthCondition> none = List.of();
    mild = List.of(step.mildestCondition());
    List<VolumeHealthCondition> severe = List.of(step.worstCondition());
    courses.add(new Course("stays-unhealthy", severe, severe, severe));
    courses.add(new Course("fails", none, mild, mild));
    courses.add(new Course("recovers", mild, none, none));
    if (changesHealthHalfway) {
      courses.add(new Course("fails-and-worsens", none, mild, severe));
      courses.add(new Course("fails-and-recovers", none, mild, none));
      courses.add(new Course("recovers-and-fails", mild, none, severe));
    }
  }

  void play() throws Exception {
    prepare();
    context.controller().lifecycle().setRestartsAfterExit(outage.excusesAnExit());
    try {
      disrupt();
      context.convergence().awaitStoredHealthAfterBackoff();
      active.end(); // An outage that happens once is still active here.
      if (changesHealthHalfway) {
        letOldRetriesBecomeDue();
      }
      context.convergence().awaitNoMoreWrites();
      // A write during that wait may have put outdated health back.
      context.convergence().awaitStoredHealth();
      changeEveryVolume();
    } finally {
      active.end();
      context.controller().lifecycle().setRestartsAfterExit(false);
    }
  }

  /** Lets the controller store what each volume reports before the outage. */
  private void prepare() throws Exception {
    if (outage.cause().needsDriverWithoutList()) {
      context.restart(/* whileStopped= */ context.environment().backend()::removeList);
    }
    report(Course::before);
    context.convergence().awaitStoredHealth();
    context.convergence().awaitNoMoreWrites();
    // From here on, the checker compares each PVC with the health that it stores now.
    context.checker().beginStep(context.rule());
  }

  /** Begins the outage, changes the reports meanwhile, and ends the outage if it is lasting. */
  private void disrupt() throws Exception {
    if (outage.onset() == Outage.Onset.BEFORE_START) {
      context.controller().lifecycle().stop();
    }
    active.begin();
    report(Course::atOnset);
    // This PVC first appears during the outage. It has no course, so its report never changes.
    context.claims().recreate("is-new", mild, /* stored= */ VolumeHealthStatus.ABSENT);
    launchAndAwaitFirstFailure();

    if (outage.length() == Outage.Length.ONCE) {
      report(Course::halfway);
      return; // The outage stays active, so a request that has not failed yet still fails once.
    }
    sustainOutage(LASTING_POLLS / 2);
    report(Course::halfway);
    sustainOutage(LASTING_POLLS / 2);
    active.end();
  }

  /**
   * Launches the controller if it is stopped, and waits until the outage has failed a request or a
   * few polls have passed. A timeout is no violation, because the outage may keep a controller from
   * polling.
   */
  private void launchAndAwaitFirstFailure() throws Exception {
    context.environment().backend().resetPolls();
    context.controller().lifecycle().launch();
    context.await(() ->
        active.attempts() > 0
            || context.environment().backend().polls() > POLLS_WITHOUT_FAILED_REQUEST);
  }

  /** Keeps the outage going for the time of this many polls, even if the controller backs off. */
  private void sustainOutage(int polls) throws Exception {
    // attempts() counts the failures of the request that has been retried most often.
    int enoughFailures = active.attempts() + polls;
    var elapsed = Stopwatch.createStarted();
    pollAtGrowingIntervals(polls);
    if (retriesInRealTime()) {
      // In real time, wait for one failure per poll, or for these polls' share of REAL_LENGTH.
      long enoughMillis = REAL_LENGTH.toMillis() * polls / LASTING_POLLS;
      context.await(() ->
          active.attempts() >= enoughFailures || elapsed.elapsed(MILLISECONDS) > enoughMillis);
    }
  }

  /** Lets time pass after the outage, to detect a delayed retry that overwrites a newer report. */
  private void letOldRetriesBecomeDue() throws Exception {
    interval = FIRST_INTERVAL;
    var elapsed = Stopwatch.createStarted();
    pollAtGrowingIntervals(POLLS_FOR_OLD_RETRIES);
    if (retriesInRealTime()) {
      context.await(() -> elapsed.elapsed(MILLISECONDS) > REAL_TIME_FOR_OLD_RETRIES.toMillis());
    }
  }

  private boolean retriesInRealTime() {
    return !context.environment().time().isSimulated() || hitsAnInformer();
  }

  /** Whether the outage fails the reads of an informer, which retries in real time. */
  private boolean hitsAnInformer() {
    return outage.cause() == Outage.Cause.FAILED_READS
        && context.controller().informer().hasWatched();
  }

  /** Lets the controller work once per poll, at growing simulated intervals. */
  private void pollAtGrowingIntervals(int polls) throws Exception {
    for (int round = 0; round < polls; round++) {
      active.extend(); // Otherwise, the outage ends by itself after MAX_BLOCKING.
      context.controller().waiter().work(context.rule(), interval);
      interval = Comparators.min(interval.multipliedBy(2), MAX_INTERVAL);
    }
  }

  /**
   * Changes the health of each volume once more, to detect a PVC that the controller has given up
   * on, but that happens to store the right health.
   */
  private void changeEveryVolume() throws Exception {
    context.checker().beginStep(context.rule());
    // The halfway report is the latest. Healthy volumes now fail, and the others recover.
    report(course -> course.halfway().isEmpty() ? mild : List.of());
    context.convergence().awaitStoredHealthAfterBackoff();
  }

  /** Reports the next phase of each course, even if the previous phase is not stored yet. */
  private void report(Function<Course, List<VolumeHealthCondition>> phase) {
    for (Course course : courses) {
      context.claims().getOrCreate(course.pvc()).supersede(phase.apply(course));
    }
  }
}
