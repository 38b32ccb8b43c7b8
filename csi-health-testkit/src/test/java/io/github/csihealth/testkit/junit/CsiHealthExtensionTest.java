package io.github.csihealth.testkit.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Each test runs the nested class below it with JUnit, and fails if a test in there fails. */
@Timeout(600)
class CsiHealthExtensionTest {

  /** The drivers that the tests of the classes inside were given. */
  private static final List<FakeDriver> DRIVERS = new ArrayList<>();

  @BeforeEach
  void clearDrivers() {
    DRIVERS.clear();
  }

  @Test
  void eachTestHasItsOwnDriver() {
    assertThat(runAndCountPassedTests(OneForEach.class)).isEqualTo(2);
    assertThat(DRIVERS)
        .hasSize(2)
        .doesNotHaveDuplicates()
        .allSatisfy(CsiHealthExtensionTest::assertClosed);
  }

  @ExtendWith(CsiHealthExtension.class)
  static class OneForEach {

    private FakeDriver driver;

    @BeforeEach
    void prepare(FakeDriver driver) {
      this.driver = driver;
    }

    @RepeatedTest(2)
    void test(FakeDriver driver) {
      DRIVERS.add(driver);
      assertThat(driver).isSameAs(this.driver);
    }

    @AfterEach
    void isOpen(FakeDriver driver) {
      assertThat(driver).isSameAs(this.driver);
      assertThat(Path.of(driver.endpoint().path())).exists();
    }
  }

  @Test
  void theDriverOfBeforeAllIsShared() {
    assertThat(runAndCountPassedTests(OneForAll.class)).isEqualTo(2);
    assertThat(DRIVERS).hasSize(3).containsOnly(DRIVERS.get(0));
    assertClosed(DRIVERS.get(0));
  }

  @ExtendWith(CsiHealthExtension.class)
  static class OneForAll {

    @BeforeAll
    static void prepare(FakeDriver driver) {
      DRIVERS.add(driver);
    }

    @RepeatedTest(2)
    void test(FakeDriver driver) {
      DRIVERS.add(driver);
      assertThat(Path.of(driver.endpoint().path())).exists();
    }
  }

  @Test
  void theServerGoesByTheClock() {
    assertThat(runAndCountPassedTests(WithClock.class)).isEqualTo(1);
  }

  @ExtendWith(CsiHealthExtension.class)
  static class WithClock {

    @Test
    void test(InMemoryApiServer server, ManualClock clock) {
      assertThat(clock.instant()).isEqualTo("2026-01-01T00:00:00Z");
      clock.advance(Duration.ofHours(1));
      server.boundClaim("shop", "data", "disk.example.com", "vol-1");
      assertThat(server.get("persistentvolumeclaims", "shop", "data").orElseThrow())
          .contains("2026-01-01T01:00:00Z");
    }
  }

  @Test
  void aTestFailsIfATaskOnTheClockHasThrown() {
    assertThatThrownBy(() -> runAndCountPassedTests(WithCrashedTask.class))
        .hasRootCauseInstanceOf(NumberFormatException.class);
  }

  @ExtendWith(CsiHealthExtension.class)
  static class WithCrashedTask {
    @Test
    void test(ManualClock clock) {
      var _ = clock.scheduler().submit(() -> Integer.parseInt("x"));
      clock.advance(Duration.ZERO);
    }
  }

  @Test
  void aTestPassesIfItReadsTheExceptionOfItsTask() {
    assertThat(runAndCountPassedTests(WithExpectedCrash.class)).isEqualTo(1);
  }

  @ExtendWith(CsiHealthExtension.class)
  static class WithExpectedCrash {
    @Test
    void test(ManualClock clock) {
      var task = clock.scheduler().submit(() -> Integer.parseInt("x"));
      clock.advance(Duration.ZERO);
      assertThatThrownBy(task::get).hasRootCauseInstanceOf(NumberFormatException.class);
    }
  }

  private static void assertClosed(FakeDriver driver) {
    assertThat(Path.of(driver.endpoint().path()).getParent()).doesNotExist();
  }

  /** Runs a class whose tests all have to succeed, and returns their number. */
  private static long runAndCountPassedTests(Class<?> tests) {
    var listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(tests))
                .filters(EngineFilter.includeEngines("junit-jupiter"))
                .build(),
            listener);
    listener
        .getSummary()
        .getFailures()
        .forEach(failure -> {
          throw new AssertionError(failure.getException());
        });
    return listener.getSummary().getTestsSucceededCount();
  }
}
