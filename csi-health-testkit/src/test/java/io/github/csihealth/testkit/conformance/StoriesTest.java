package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DATA_LOSS;
import static io.github.csihealth.testkit.conformance.Rules.SHOWS_A_DELETION;
import static io.github.csihealth.testkit.conformance.Verdict.FAIL;
import static io.github.csihealth.testkit.conformance.Verdict.NOT_ENABLED;
import static io.github.csihealth.testkit.conformance.Verdict.PASS;
import static io.github.csihealth.testkit.conformance.Verdict.WARN;
import static io.github.csihealth.testkit.conformance.Verdicts.assertVerdict;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Status;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The rules for a volume that is deleted on the backend, and for a node that loses its data path.
 */
@Timeout(600)
class StoriesTest {
  private static final Rule GET = Rules.named("ControllerGetVolumeHealth " + SHOWS_A_DELETION);
  private static final Rule LIST = Rules.named("ControllerListVolumeHealth " + SHOWS_A_DELETION);
  private static final Rule NODE =
      Rules.named("NodeGetVolumeHealth reports INACCESSIBLE while the node's data path is cut");
  private static final Rule STORAGE =
      Rules.named(
          "NodeGetStorageHealth reports STORAGE_UNREACHABLE while the node's data path is cut");

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final FakeDriver fake = driver.fake;

  private DriverConformance suite(ClientInterceptor... lies) {
    return driver.conformance(ClientInterceptors.intercept(fake.channel(), lies));
  }

  private static FaultInjector deletingBy(Consumer<String> deletion) {
    return new FaultInjector() {
      @Override
      public void deleteOnBackend(String volumeId) {
        deletion.accept(volumeId);
      }
    };
  }

  private static FaultInjector cuttingBy(Runnable cut, Runnable restore) {
    return new FaultInjector() {
      @Override
      public void cutDataPath() {
        cut.run();
      }

      @Override
      public void restoreDataPath() {
        restore.run();
      }
    };
  }

  @Test
  void aDriverThatReportsBothStoriesPassesWithoutAdvice() {
    assertThat(Stream.of(GET, LIST, NODE, STORAGE).map(suite()::check))
        .allMatch(result -> result.verdict() == PASS && result.detail().isEmpty());
    assertThat(driver.volumes).isEmpty();
  }

  @Test
  void withoutTheirMethodsTheStoriesAreNotEnabledAndLeaveNothingToCleanUp() {
    var suite = suite().faults(new FaultInjector() {});
    var run = new RunState();

    assertThat(Stream.of(GET, LIST, NODE, STORAGE).map(rule -> RuleRunner.run(rule, suite, run)))
        .allMatch(result -> result.verdict() == NOT_ENABLED)
        .allMatch(result -> result.detail().matches("story [12] was not checked.*--inject-.*"));
    assertThat(run.cleanUpWarning()).isEmpty();
  }

  @Test
  void aGivenVolumeIsNeverDeleted() {
    fake.healthy("a").healthy("b");
    var suite = suite().volumes(List.of("a", "b"));

    assertVerdict(suite.check(GET), NOT_ENABLED);
    assertVerdict(suite.check(LIST), NOT_ENABLED);
    assertThat(driver.deletedOnBackend).isEmpty();
  }

  @Test
  void aDriverThatOnlyReturnsNotFoundPassesWithAdvice() {
    assertThat(Stream.of(GET, LIST).map(suite().faults(deletingBy(fake::forget))::check))
        .allMatch(result -> result.verdict() == PASS)
        .allMatch(result -> result.detail().contains("--central-controller"));
  }

  @Test
  void aDeletedVolumeMayHaveLostItsData() {
    var suite = suite().faults(deletingBy(id -> fake.setHealth(id, entry(DATA_LOSS, "Gone", ""))));

    assertVerdict(suite.check(GET), PASS);
  }

  @Test
  void aDeletedVolumeMayNotStayHealthy() {
    var suite = suite().faults(deletingBy(id -> {}));

    assertVerdict(suite.check(GET), FAIL);
    assertVerdict(suite.check(LIST), FAIL);
  }

  @Test
  void aListMayNotOmitADeletionThatGetReports() {
    var suite = suite(Lie.changing(LIST_VOLUME_HEALTH, page -> FakeDriver.page("")));

    assertVerdict(suite.check(GET), PASS);
    assertVerdict(suite.check(LIST), FAIL);
  }

  @Test
  void aListMayNotCallAVolumeHealthyThatGetDoesNotFind() {
    var listsAll =
        Lie.changing(LIST_VOLUME_HEALTH, page -> FakeDriver.page("", health("volume-1")));

    assertVerdict(suite(listsAll).faults(deletingBy(fake::forget)).check(LIST), FAIL);
  }

  @Test
  void anEmptyResponseIsNoNotFound() {
    var empty =
        Lie.insteadOf(
            Status.Code.NOT_FOUND,
            GET_VOLUME_HEALTH,
            request -> ControllerGetVolumeHealthResponse.getDefaultInstance());

    assertVerdict(suite(empty).faults(deletingBy(fake::forget)).check(GET), FAIL);
  }

  @Test
  void aDeletedVolumeMayNotFailTheList() {
    Consumer<String> breaksTheList =
        id -> fake.forget(id).fail(LIST_VOLUME_HEALTH, Status.NOT_FOUND);

    assertVerdict(suite().faults(deletingBy(breaksTheList)).check(LIST), FAIL);
  }

  @Test
  void aDriverMayTakeAnEmptyBackendForAnOutage() {
    var needsAnotherDisk =
        Lie.changing(
            GET_VOLUME_HEALTH,
            response -> {
              if (driver.deletedOnBackend.containsAll(driver.volumes)) {
                throw Status.UNAVAILABLE.asRuntimeException();
              }
              return response;
            });

    assertVerdict(suite(needsAnotherDisk).check(GET), PASS);
  }

  @Test
  void aCutDataPathMayNeitherGoUnnoticedNorFailTheRpc() {
    for (Rule rule : List.of(NODE, STORAGE)) {
      assertVerdict(suite().faults(cuttingBy(() -> {}, () -> {})).check(rule), FAIL);
      assertVerdict(
          suite()
              .faults(cuttingBy(driver::disconnectBackend, driver::reconnectBackend))
              .check(rule),
          FAIL);
    }
  }

  @Test
  void theFaultMustEndWithTheCut() {
    for (Rule rule : List.of(STORAGE, NODE)) {
      RuleResult result = suite().faults(cuttingBy(driver::cutDataPath, () -> {})).check(rule);

      assertVerdict(result, FAIL);
      assertThat(result.detail()).startsWith("after the data path was restored");
    }
  }

  @Test
  void dataLossForACutDataPathIsAWarning() {
    Runnable cut = () -> fake.setHealth("volume-1", entry(DATA_LOSS, "PathsLost", ""));

    assertVerdict(suite().faults(cuttingBy(cut, driver::restoreDataPath)).check(NODE), WARN);
  }

  @Test
  void aDriverMayWatchOnlyThePathsThatItsVolumesUse() {
    Runnable cut =
        () -> {
          if (fake.calls(NodeGrpc.getNodePublishVolumeMethod()) > 0) {
            driver.cutDataPath();
          }
        };

    assertVerdict(suite().faults(cuttingBy(cut, driver::restoreDataPath)).check(STORAGE), PASS);
  }
}
