package io.github.csihealth.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import com.google.common.graph.Traverser;
import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.github.csihealth.ProjectFiles;
import io.github.csihealth.architecture.PackageTable.Row;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Which packages may use which others, as docs/architecture.md says, and which libraries. */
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

  private static final String GENERATED = "/csi/v1/";

  private static final List<String> MODULES =
      List.of(
          "csi-health-model",
          "csi-health-reconcile",
          "csi-health-proto",
          "csi-health-runtime",
          "csi-health-testkit",
          "examples/health-monitor");

  private static final Map<String, JavaClasses> CLASSES_BY_MODULE = new HashMap<>();

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(location -> !location.matches(TEST_CLASSES))
          .withImportOption(location -> !location.contains(GENERATED))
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
    "io.grpc.., CsiSource|DriverSource|DriverNameCheck|CallMetrics",
    "io.github.csihealth.csi.., CsiSource|DriverSource|DriverNameCheck|DriverSecrets"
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

  static List<PackageTable> tables() throws IOException {
    List<PackageTable> tables = PackageTable.readAll();
    assertThat(tables).map(PackageTable::module).containsExactlyInAnyOrderElementsOf(MODULES);
    return tables;
  }

  @ParameterizedTest
  @MethodSource("tables")
  void theTableOfAModuleNamesItsPackagesAndTheirClasses(PackageTable table) {
    JavaClasses classes = classesOf(table.module());
    assertThat(classes.stream().map(JavaClass::getPackageName).distinct())
        .as("the packages, which docs/architecture.md must list")
        .containsExactlyInAnyOrderElementsOf(table.packages());
    for (Row row : table.rows()) {
      assertThat(row.startWith()).allMatch(name -> classes.contain(row.name() + "." + name));
    }
  }

  @ParameterizedTest
  @MethodSource("tables")
  void aPackageUsesOnlyPackagesBelowIt(PackageTable table) {
    JavaClasses classes = classesOf(table.module());
    List<String> packages = table.packages();
    for (Row row : table.rows()) {
      List<String> below = packages.subList(packages.indexOf(row.name()) + 1, packages.size());
      assertThat(usedBy(row.name(), classes).stream().map(JavaClass::getPackageName).distinct())
          .as("what %s uses", row.name())
          // The next test checks these.
          .filteredOn(used -> !isInternal(row.name()) || isInternal(used))
          .isSubsetOf(below);
    }
  }

  /** Released values cannot move below the internal packages, so the rule applies to each class. */
  @ParameterizedTest
  @MethodSource("tables")
  void anInternalPackageUsesNoTypeThatDependsOnIt(PackageTable table) {
    JavaClasses classes = classesOf(table.module());
    Traverser<JavaClass> dependencies = Traverser.forGraph(type -> usedBy(type, classes).toList());
    for (String name : table.packages()) {
      if (isInternal(name)) {
        assertThat(usedBy(name, classes))
            .as("types that %s uses, and that depend on it", name)
            .filteredOn(
                used ->
                    Streams.stream(dependencies.breadthFirst(used))
                        .anyMatch(type -> type.getPackageName().equals(name)))
            .isEmpty();
      }
    }
  }

  @ParameterizedTest
  @FieldSource("MODULES")
  void noModuleUsesTheInternalsOfAnother(String module) {
    JavaClasses classes = classesOf(module);
    assertThat(classes.stream().flatMap(type -> type.getDirectDependenciesFromSelf().stream()))
        .filteredOn(use -> isInternal(use.getTargetClass().getPackageName()))
        .allMatch(use -> classes.contain(use.getTargetClass().getBaseComponentType().getName()));
  }

  private static boolean isInternal(String packageName) {
    return packageName.matches("io\\.github\\.csihealth\\..*\\.internal(\\..*)?");
  }

  private static JavaClasses classesOf(String module) {
    return CLASSES_BY_MODULE.computeIfAbsent(
        module,
        unused ->
            new ClassFileImporter()
                .withImportOption(location -> !location.contains(GENERATED))
                .importPath(ProjectFiles.classesOf(module)));
  }

  /** The classes in other packages of the module that this package uses. */
  private static Set<JavaClass> usedBy(String packageName, JavaClasses module) {
    return module.stream()
        .filter(type -> type.getPackageName().equals(packageName))
        .flatMap(type -> usedBy(type, module))
        .filter(used -> !used.getPackageName().equals(packageName))
        .collect(toSet());
  }

  private static Stream<JavaClass> usedBy(JavaClass type, JavaClasses module) {
    return type.getDirectDependenciesFromSelf().stream()
        .map(use -> use.getTargetClass().getBaseComponentType())
        .filter(used -> module.contain(used.getName()));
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

  /** The proxy of a bean, as in Quarkus or Spring, forwards calls, but its own fields are null. */
  @Test
  void noClassReadsTheFieldsOfAPossibleBean() {
    String neverBeans =
        ".*(\\.(internal|contract|conformance)\\..*|ClaimWrite|ControllerRequest|Heartbeat)";
    assertThat(
            CLASSES.stream()
                .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
                .filter(type -> type.isTopLevelClass() && !type.isEnum() && !type.isRecord())
                .filter(type -> !type.getName().matches(neverBeans))
                .flatMap(type -> type.getFields().stream())
                .filter(field -> !field.getModifiers().contains(JavaModifier.STATIC))
                .flatMap(field -> field.getAccessesToSelf().stream()))
        .isNotEmpty()
        .filteredOn(
            read -> !read.getOriginOwner().getName().startsWith(read.getTargetOwner().getName()))
        .isEmpty();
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
