package io.github.csihealth.architecture;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import com.google.common.graph.Traverser;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.github.csihealth.ProjectFiles;
import io.github.csihealth.architecture.PackageTable.Row;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The packages of each module are those of docs/architecture.md, and use only those below them. */
class PackageOrderTest {
  private static final List<String> MODULES =
      List.of(
          "csi-health-model",
          "csi-health-reconcile",
          "csi-health-grpc",
          "csi-health-mount",
          "csi-health-runtime",
          "csi-health-operator",
          "csi-health-testkit",
          "examples/health-monitor");

  private static final Map<String, JavaClasses> CLASSES_BY_MODULE = new HashMap<>();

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
      assertThat(row.mainClasses()).allMatch(name -> classes.contain(row.name() + "." + name));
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
          // Skips an internal package's uses of public ones, which the next test checks.
          .filteredOn(used -> !isInternal(row.name()) || isInternal(used))
          .isSubsetOf(below);
    }
  }

  /**
   * Internal packages use public value types, which users import, and which therefore stay in the
   * top package. For them, cycles are checked by class instead of by package.
   */
  @ParameterizedTest
  @MethodSource("tables")
  void anInternalPackageUsesNoTypeThatDependsOnIt(PackageTable table) {
    JavaClasses classes = classesOf(table.module());
    Traverser<JavaClass> dependencies = Traverser.forGraph(type -> usedBy(type, classes).toList());
    for (String name : table.packages()) {
      if (isInternal(name)) {
        assertThat(usedBy(name, classes))
            .as("types that %s uses, and that depend on it", name)
            .filteredOn(used ->
                Streams.stream(dependencies.breadthFirst(used))
                    .anyMatch(type -> type.getPackageName().equals(name)))
            .isEmpty();
      }
    }
  }

  @ParameterizedTest
  @FieldSource("MODULES")
  void aModuleUsesOnlyTheListedInternalsOfOthers(String module) throws IOException {
    JavaClasses classes = classesOf(module);
    Stream<String> used =
        classes.stream()
            .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
            .map(use -> use.getTargetClass().getBaseComponentType())
            .filter(type -> isInternal(type.getPackageName()) && !classes.contain(type.getName()))
            .map(JavaClass::getPackageName);

    assertThat(used.distinct())
        .as("the internal packages of other modules, which docs/architecture.md must list")
        .containsExactlyInAnyOrderElementsOf(PackageTable.internalsUsedBy(module));
  }

  private static boolean isInternal(String packageName) {
    return packageName.matches("io\\.github\\.csihealth\\..*\\.internal(\\..*)?");
  }

  private static JavaClasses classesOf(String module) {
    return CLASSES_BY_MODULE.computeIfAbsent(
        module,
        unused ->
            new ClassFileImporter()
                .withImportOption(location -> !location.contains("/csi/v1/"))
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
}
