package example;

import static com.tngtech.archunit.core.domain.JavaModifier.PUBLIC;
import static com.tngtech.archunit.core.domain.properties.HasName.Utils.namesOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Resolves each reference in the published jars against the libraries on this class path. */
class LinkageTest {
  private static final String ANY_TARGET = ".*";
  private static final JavaClass OBJECT = new ClassFileImporter().importClass(Object.class);
  private static final JavaClasses PUBLISHED =
      new ClassFileImporter()
          .withImportOption(
              location -> location.isJar() && !location.contains("/embedded/io/netty/"))
          .importPackages("io.github.csihealth");

  @Test
  void theLibraryLinks() {
    assertThat(PUBLISHED.stream().map(JavaClass::getPackageName).distinct())
        .as("a package of each module")
        .contains(
            "io.github.csihealth.model",
            "io.github.csihealth.csi.v1",
            "io.github.csihealth.reconcile",
            "io.github.csihealth.csi",
            "io.github.csihealth.runtime",
            "io.github.csihealth.testkit",
            "io.github.csihealth.csi.mount",
            "io.github.csihealth.operator");
    assertLinks(type -> !isEmbeddedTransport(type), ANY_TARGET);
  }

  /** Checks only references to gRPC's API and Guava. The others are optional, as for TLS. */
  @Test
  void theEmbeddedTransportLinks() {
    assertLinks(LinkageTest::isEmbeddedTransport, "io\\.grpc\\.[A-Z].*|com\\.google\\.common\\..*");
  }

  private static boolean isEmbeddedTransport(JavaClass type) {
    return type.getName().matches(".*[eE]mbedded.*");
  }

  private static void assertLinks(Predicate<JavaClass> origins, String targetPattern) {
    List<JavaClass> classes = PUBLISHED.stream().filter(origins).toList();
    assertThat(classes).as("the filter leaves enough to check").hasSizeGreaterThan(100);
    var broken = new ArrayList<String>();
    for (JavaClass type : classes) {
      for (JavaAccess<?> access : type.getAccessesFromSelf()) {
        JavaClass owner = access.getTargetOwner();
        if (!owner.isArray()
            && owner.getName().matches(targetPattern)
            && !resolves(access.getTarget())) {
          broken.add(access.getDescription());
        }
      }
    }
    assertThat(String.join("\n", broken)).isEmpty();
  }

  private static boolean resolves(AccessTarget target) {
    if (target instanceof AccessTarget.CodeUnitAccessTarget call) {
      // The JVM also matches the return type. Types are compared by name, because OBJECT comes
      // from another import.
      return codeUnitsOf(call.getOwner())
          .anyMatch(member ->
              member.getName().equals(call.getName())
                  && namesOf(member.getRawParameterTypes())
                      .equals(namesOf(call.getRawParameterTypes()))
                  && member.getRawReturnType().getName().equals(call.getRawReturnType().getName()));
    }
    return target.resolveMember().isPresent();
  }

  /** The JVM also looks for an interface's method among the public ones of {@code Object}. */
  private static Stream<JavaCodeUnit> codeUnitsOf(JavaClass type) {
    return Stream.concat(
        type.getAllMethods().stream(),
        type.isInterface()
            ? OBJECT.getMethods().stream().filter(method -> method.getModifiers().contains(PUBLIC))
            : type.getConstructors().stream());
  }
}
