package io.github.csihealth.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.github.csihealth.ProjectFiles;
import java.time.Clock;
import java.time.Instant;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which packages may use which others and which libraries. */
class ArchitectureTest {

  private static final String MODEL = "io.github.csihealth.model..";
  private static final String RECONCILE = "io.github.csihealth.reconcile..";
  private static final String CSI = "io.github.csihealth.csi..";
  private static final String RUNTIME = "io.github.csihealth.runtime..";
  private static final String TESTKIT = "io.github.csihealth.testkit..";
  private static final String CLUSTER = "io.github.csihealth.testkit.cluster..";
  private static final String ARBITRARIES = "io.github.csihealth.testkit.arbitraries..";
  private static final String ASSERTIONS = "io.github.csihealth.testkit.assertions..";

  private static final Pattern IMPURE =
      Pattern.compile(
          String.join(
              "|",
              "java.lang.Thread\\.(?!currentThread|interrupt|isInterrupted)",
              "java.util.concurrent\\.(?!Callable|ConcurrentHashMap)",
              "java.lang.(System|Runtime|ProcessBuilder)\\.",
              "java.io.(File|Print)",
              "java.nio.channels",
              "java.time.*\\.(now|system)",
              "java.*([Rr]andom|Timer|\\.parallel)",
              ".*\\.(wait|Plan.send)\\(",
              "com.google.common.(cache|util.concurrent|base.Stopwatch|base.Ticker)"));

  private static final Pattern TEST_CLASSES = Pattern.compile(".*(/test-classes/|-tests\\.jar!).*");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(location -> !location.matches(TEST_CLASSES))
          .withImportOption(location -> !location.contains("/csi/v1/")) // It is generated.
          .importPackages("io.github.csihealth");

  @Test
  void dependenciesPointOneWay() {
    noClasses()
        .that()
        .resideInAPackage(MODEL)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(RECONCILE, CSI, RUNTIME, TESTKIT)
        .check(CLASSES);
    noClasses()
        .that()
        .resideInAPackage(RECONCILE)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(CSI, RUNTIME, TESTKIT)
        .check(CLASSES);
    noClasses()
        .that()
        .resideInAPackage(CSI)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(RUNTIME, TESTKIT)
        .check(CLASSES);
    noClasses()
        .that()
        .resideInAPackage(RUNTIME)
        .should()
        .dependOnClassesThat()
        .resideInAPackage(TESTKIT)
        .check(CLASSES);
  }

  @ParameterizedTest
  @CsvSource({
    "io.fabric8.., Fabric8|Fabric8Body|Fabric8OkHttp",
    "io.kubernetes.., OfficialClient",
    "okhttp3.., OkHttp|Fabric8OkHttp|OfficialClient",
    "io.micrometer.., HealthMetrics",
    "io.grpc.., CsiSource|DriverSource|CallMetrics",
    "io.github.csihealth.csi.., CsiSource|DriverSource|DriverSecrets"
  })
  void onlyAdaptersUseTheOptionalDependenciesOfTheRuntime(String dependency, String adapters) {
    noClasses()
        .that()
        .resideInAPackage(RUNTIME)
        .and()
        .haveNameNotMatching(".*\\.(" + adapters + ")(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(dependency)
        .check(CLASSES);
  }

  @Test
  void theHealthMonitorHasNoPackageCycleAndUsesOnlyPublicApi() {
    JavaClasses monitor =
        new ClassFileImporter().importPath(ProjectFiles.classesOf("examples/health-monitor"));
    slices().matching("..monitor.(*)..").should().beFreeOfCycles().check(monitor);
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.github.csihealth..internal..")
        .check(monitor);
  }

  @ParameterizedTest
  @CsvSource({
    "claims, write|events|queue",
    "node, write|events|queue",
    "write, queue",
    "events, queue",
    "replace, safety|queue",
    "safety, none",
    "queue, none"
  })
  void theInternalsOfTheEngineDependOneWay(String name, String allowed) {
    String internal = "io.github.csihealth.reconcile.internal.";
    String forbidden =
        ".*\\.reconcile\\.(internal\\.(?!(%s|%s)\\.).*|\\w*(Controller|Writer|Guard|Ages))"
            .formatted(name, allowed);
    noClasses()
        .that()
        .resideInAPackage(internal + name)
        .should()
        .dependOnClassesThat()
        .haveNameMatching(forbidden)
        .check(CLASSES);
  }

  @Test
  void onlyTheEngineUsesItsInternals() {
    noClasses()
        .that()
        .resideOutsideOfPackage(RECONCILE)
        .should()
        .dependOnClassesThat()
        .resideInAPackage("io.github.csihealth.reconcile.internal..")
        .check(CLASSES);
  }

  @Test
  void theCoreNeedsNoGrpcAndDoesNoInputOrOutput() {
    noClasses()
        .that()
        .resideInAnyPackage(MODEL, RECONCILE)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.grpc..", "com.google.protobuf..", "java.net..", "java.nio.file..", "org.slf4j..")
        .check(CLASSES);
  }

  @Test
  void theCoreReadsNoClock() {
    noClasses()
        .that()
        .resideInAnyPackage(MODEL, RECONCILE)
        .should()
        .callMethod(Instant.class, "now")
        .orShould()
        .callMethod(System.class, "currentTimeMillis")
        .orShould()
        .callMethod(System.class, "nanoTime")
        .orShould()
        .dependOnClassesThat()
        .areAssignableTo(Clock.class)
        .check(CLASSES);
  }

  @Test
  void nettyIsNeededOnlyForUnixSockets() {
    noClasses()
        .that()
        .resideInAPackage(CSI)
        .and()
        .resideOutsideOfPackage("io.github.csihealth.csi.unix..")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("io.netty..", "io.grpc.netty..")
        .check(CLASSES);
  }

  /** So that the testkit works with any version of JUnit, and without jqwik. */
  @Test
  void mostOfTheTestkitNeedsNoTestFramework() {
    noClasses()
        .that()
        .resideOutsideOfPackages(
            "io.github.csihealth.testkit.junit..",
            "io.github.csihealth.testkit.contract..",
            CLUSTER,
            ARBITRARIES,
            ASSERTIONS)
        .and()
        .haveSimpleNameNotEndingWith("DriverConformanceTest")
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.junit..", "org.assertj..", "net.jqwik..")
        .check(CLASSES);
  }

  @Test
  void generatorsAndAssertionsAreOptionalAndIndependent() {
    noClasses()
        .that()
        .resideOutsideOfPackages(CLUSTER, ARBITRARIES)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("net.jqwik..", CLUSTER, ARBITRARIES)
        .check(CLASSES);
    noClasses()
        .that()
        .resideOutsideOfPackage(ASSERTIONS)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("org.assertj..", ASSERTIONS)
        .check(CLASSES);
    noClasses()
        .that()
        .resideInAnyPackage(ARBITRARIES, ASSERTIONS)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "org.junit..",
            "io.github.csihealth.testkit.junit..",
            "io.github.csihealth.testkit.contract..",
            CLUSTER)
        .check(CLASSES);
  }

  @Test
  void theCoreIsDeterministicAndStartsNoThread() {
    noClasses()
        .that()
        .resideInAnyPackage(MODEL, RECONCILE)
        .and()
        .doNotHaveSimpleName("Plan") // Its released send(PatchSender) has a thread.
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "threads, clocks, randomness or I/O",
                access -> IMPURE.matcher(access.getTarget().getFullName()).lookingAt()))
        .check(CLASSES);
  }
}
