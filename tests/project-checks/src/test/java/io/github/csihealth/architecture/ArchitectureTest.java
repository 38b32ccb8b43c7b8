package io.github.csihealth.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaFieldAccess;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.properties.HasName;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.github.csihealth.ProjectFiles;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the classes of each module may use: other modules, libraries, threads and clocks. */
class ArchitectureTest {

  private static final String MODEL = "io.github.csihealth.model..";
  private static final String RECONCILE = "io.github.csihealth.reconcile..";
  private static final String CSI = "io.github.csihealth.csi..";
  private static final String RUNTIME = "io.github.csihealth.runtime..";
  private static final String MOUNT = "io.github.csihealth.csi.mount..";
  private static final String OPERATOR = "io.github.csihealth.operator..";
  private static final String TESTKIT = "io.github.csihealth.testkit..";
  private static final String CLUSTER = "io.github.csihealth.testkit.cluster..";
  private static final String ARBITRARIES = "io.github.csihealth.testkit.arbitraries..";
  private static final String ASSERTIONS = "io.github.csihealth.testkit.assertions..";

  /** The classes of the operator module that do its I/O. All its other classes are rules. */
  private static final DescribedPredicate<HasName> OPERATOR_IO =
      nameMatching(
          ".*\\.operator\\.(HealthWatcher|VolumeReplacer|ActionChecker|ClusterReader|ClusterWatches"
              + "|ReplacementChecker|WatcherListeners)(\\$.*)?");

  /** The model, the engine and the operator's rules. */
  private static final DescribedPredicate<JavaClass> CORE =
      resideInAnyPackage(MODEL, RECONCILE, OPERATOR).and(not(OPERATOR_IO));

  /** Matches the start of the full name of a method or field that the core must not use. */
  private static final Pattern IMPURE =
      Pattern.compile(
          String.join(
              "|",
              // Threads, except for handling an interrupt of the caller's own
              "java.lang.Thread\\.(?!currentThread|interrupt|isInterrupted)",
              // Executors, futures and locks
              "java.util.concurrent\\.(?!Callable|ConcurrentHashMap)",
              // The environment, processes and I/O
              "java.lang.(System|Runtime|ProcessBuilder)\\.",
              "java.io.(File|Print)",
              "java.nio.channels",
              // The system clock
              "java.time.*\\.(now|system)",
              // Randomness, timers and parallel streams
              "java.*([Rr]andom|Timer|\\.parallel)",
              // Calls that block
              ".*\\.wait\\(",
              // Guava's classes that use clocks or threads
              "com.google.common.(cache|util.concurrent|base.Stopwatch|base.Ticker)"));

  private static final Set<String> CONTROLLER_BUILDERS =
      Set.of(
          "io.github.csihealth.reconcile.ClaimHealthController$Builder",
          "io.github.csihealth.reconcile.NodeHealthController$Builder");

  private static final Pattern TEST_CLASSES = Pattern.compile(".*(/test-classes/|-tests\\.jar!).*");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(location -> !location.matches(TEST_CLASSES))
          .withImportOption(location -> !location.contains("/csi/v1/"))
          .withImportOption(location -> !location.contains("/testkit/internal/embedded/"))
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
        .resideInAnyPackage(RUNTIME, OPERATOR)
        .should()
        .dependOnClassesThat()
        .resideInAPackage(TESTKIT)
        .check(CLASSES);
  }

  @Test
  void noOtherModuleUsesTheOptionalOnes() {
    for (String optional : List.of(MOUNT, OPERATOR)) {
      noClasses()
          .that()
          .resideOutsideOfPackage(optional)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(optional)
          .check(CLASSES);
    }
  }

  @Test
  void theRulesOfTheOperatorNeedNeitherTheRuntimeNorTheClassesThatRunThem() {
    noClasses()
        .that(CORE)
        .should()
        .dependOnClassesThat(resideInAnyPackage(RUNTIME, CSI, TESTKIT).or(OPERATOR_IO))
        .check(CLASSES);
  }

  @Test
  void theProtoModuleHasNoHandWrittenClass() throws IOException {
    assertThat(ProjectFiles.under(ProjectFiles.ROOT.resolve("csi-health-proto/src/main/java")))
        .map(file -> file.getFileName().toString())
        .containsExactly("package-info.java");
  }

  @ParameterizedTest
  @CsvSource({
    "io.fabric8.., Fabric8|Fabric8Body|Fabric8OkHttp",
    "io.kubernetes.., OfficialClient",
    "okhttp3.., OkHttp|Fabric8OkHttp|OfficialClient",
    "io.micrometer.., HealthMetrics",
    "io.grpc.., CsiSource|DriverSource|DriverIdentity|DriverNameCheck|CallMetrics",
    "io.github.csihealth.csi.., CsiSource|DriverSource|DriverIdentity|DriverNameCheck|DriverSecrets|FoundVolumes"
  })
  void onlyAdaptersUseTheOptionalDependenciesOfTheRuntime(String dependency, String adapters) {
    noClasses()
        .that()
        .resideInAnyPackage(RUNTIME, OPERATOR)
        .and()
        .haveNameNotMatching(".*\\.(" + adapters + ")(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .resideInAPackage(dependency)
        .check(CLASSES);
  }

  @Test
  void theCoreNeedsNoGrpcAndDoesNoInputOrOutput() {
    noClasses()
        .that(CORE)
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "io.grpc..", "com.google.protobuf..", "java.net..", "java.nio.file..", "org.slf4j..")
        .check(CLASSES);
  }

  @Test
  void theCoreReadsNoClock() {
    noClasses()
        .that(CORE)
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
  void theCoreIsDeterministicAndStartsNoThread() {
    noClasses()
        .that(CORE)
        .should()
        .accessTargetWhere(
            DescribedPredicate.describe(
                "threads, clocks, randomness or I/O",
                access ->
                    IMPURE.matcher(access.getTarget().getFullName()).lookingAt()
                        && !getsDefaultLogger(access)))
        .check(CLASSES);
  }

  /** The default logger of the two controllers is the core's only side effect. */
  private static boolean getsDefaultLogger(JavaAccess<?> access) {
    return CONTROLLER_BUILDERS.contains(access.getOriginOwner().getName())
        && access.getTarget().getFullName().equals("java.lang.System.getLogger(java.lang.String)");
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

  /** The proxy of a bean, as in Quarkus or Spring, forwards calls, but its own fields are null. */
  @Test
  void noClassReadsTheFieldsOfAPossibleBean() {
    // A class that matches either pattern cannot be a bean of an application.
    String internalOrForTests = ".*\\.(internal|contract|conformance)\\..*";
    String withoutPublicConstructor = ".*(ClaimWrite|ControllerRequest|Heartbeat)";
    assertThat(
            CLASSES.stream()
                .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
                .filter(type -> type.isTopLevelClass() && !type.isEnum() && !type.isRecord())
                .filter(type -> !type.getName().matches(internalOrForTests))
                .filter(type -> !type.getName().matches(withoutPublicConstructor))
                .flatMap(type -> type.getFields().stream())
                .filter(field -> !field.getModifiers().contains(JavaModifier.STATIC))
                .flatMap(field -> field.getAccessesToSelf().stream()))
        .isNotEmpty()
        .filteredOn(ArchitectureTest::isFromAnotherClass)
        .isEmpty();
  }

  /** A nested class counts as its outer class, with whose name its own begins. */
  private static boolean isFromAnotherClass(JavaFieldAccess access) {
    return !access.getOriginOwner().getName().startsWith(access.getTargetOwner().getName());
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
}
