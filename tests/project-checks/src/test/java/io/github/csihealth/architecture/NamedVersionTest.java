package io.github.csihealth.architecture;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.github.csihealth.ProjectFiles;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Our own code names the Kubernetes version, so that a search for the constants of {@link
 * KubernetesVersion} finds each place that depends on it. The short overloads, which leave out that
 * parameter and assume v1.37, are for users.
 */
class NamedVersionTest {

  /** Omits the templates, the consumer tests and the benchmarks, which stand for users' code. */
  private static final List<String> MODULES =
      List.of(
          "csi-health-model",
          "csi-health-reconcile",
          "csi-health-grpc",
          "csi-health-mount",
          "csi-health-runtime",
          "csi-health-operator",
          "csi-health-testkit",
          "examples/controller",
          "examples/driver",
          "examples/driver-conformance",
          "examples/health-monitor",
          "examples/remediator",
          "examples/scaler");

  private static final JavaClasses CLASSES = importMainClasses();

  private static final Set<JavaCodeUnit> SHORT_OVERLOADS =
      CLASSES.stream()
          // The provider of @ForAll parameters must follow the default of these generators.
          .filter(type -> !type.isEquivalentTo(HealthArbitraries.class))
          .flatMap(type -> type.getCodeUnits().stream())
          .filter(unit -> unit.getModifiers().contains(JavaModifier.PUBLIC))
          .filter(NamedVersionTest::hasOverloadWithVersion)
          .collect(toSet());

  @Test
  void theShortOverloadsAreFound() {
    assertThat(SHORT_OVERLOADS)
        .map(unit -> unit.getOwner().getSimpleName() + "." + unit.getName())
        .contains(
            "HealthReconciler.reconcile", "InMemoryApiServer.start", "CsiHealthExtension.<init>");
  }

  @Test
  void noMainCodeCallsAShortOverload() {
    List<String> calls =
        SHORT_OVERLOADS.stream()
            .<JavaAccess<?>>flatMap(overload -> overload.getAccessesToSelf().stream())
            // One short overload may delegate to another.
            .filter(call -> !SHORT_OVERLOADS.contains(call.getOrigin()))
            .map(JavaAccess::getDescription)
            .sorted()
            .toList();

    assertThat(calls).as("calls that assume v1.37; pass a KubernetesVersion").isEmpty();
  }

  private static JavaClasses importMainClasses() {
    List<Path> folders = MODULES.stream().map(ProjectFiles::classesOf).toList();
    assertThat(folders).allSatisfy(folder -> assertThat(folder).isNotEmptyDirectory());
    return new ClassFileImporter()
        .withImportOption(location -> !location.contains("/csi/v1/"))
        .importPaths(folders);
  }

  /** Whether an overload has the same parameters, and a {@link KubernetesVersion} in addition. */
  private static boolean hasOverloadWithVersion(JavaCodeUnit unit) {
    return overloadsOf(unit)
        .anyMatch(overload -> {
          List<String> parameters = new ArrayList<>(parameterTypesOf(overload));
          boolean hadVersion = parameters.remove(KubernetesVersion.class.getName());
          return hadVersion && parameters.equals(parameterTypesOf(unit));
        });
  }

  private static Stream<JavaCodeUnit> overloadsOf(JavaCodeUnit unit) {
    return unit.getOwner().getCodeUnits().stream()
        .filter(other -> other.getName().equals(unit.getName()));
  }

  private static List<String> parameterTypesOf(JavaCodeUnit unit) {
    return unit.getRawParameterTypes().stream().map(JavaClass::getName).toList();
  }
}
