package io.github.csihealth.compatibility;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.ProjectFiles;
import io.github.csihealth.model.Alpha;
import java.io.IOException;
import java.lang.reflect.Executable;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files in docs/api list the public API, so that a review sees each change. */
class ListedApiTest {

  private static final String UPDATE =
      "mvn -pl tests/project-checks -am test -Dapi.update -Dtest=ListedApiTest"
          + " -Dsurefire.failIfNoSpecifiedTests=false";

  @ParameterizedTest
  @CsvSource({
    "csi-health-model, io.github.csihealth.model.Claim",
    "csi-health-reconcile, io.github.csihealth.reconcile.Plan",
    "csi-health-grpc, io.github.csihealth.csi.HealthPoller",
    "csi-health-mount, io.github.csihealth.csi.mount.MountHealth",
    "csi-health-operator, io.github.csihealth.operator.HealthWatcher",
    "csi-health-runtime, io.github.csihealth.runtime.HealthMonitor",
    "csi-health-testkit, io.github.csihealth.testkit.ManualClock"
  })
  void listsAreComplete(String module, Class<?> oneOfItsTypes) throws IOException {
    String api =
        "The public API of %s.\n".formatted(module)
            + PublicApi.types(oneOfItsTypes).map(ListedApiTest::described).collect(joining());
    Path list = ProjectFiles.ROOT.resolve("docs/api/" + module + ".txt");
    if (Boolean.getBoolean("api.update")) {
      Files.writeString(list, api);
    }
    assertThat(list).as("The API has changed. Update its list: " + UPDATE).hasContent(api);
  }

  /** The header of a type, and below it each member that the header does not show. */
  private static String described(Class<?> type) {
    String header = header(type);
    Stream<String> fields =
        PublicApi.members(type, Class::getDeclaredFields)
            .map(field ->
                field.isEnumConstant()
                    ? field.getName()
                    : modifiers(field) + field.getAnnotatedType() + " " + field.getName());
    Stream<String> constructors =
        Stream.of(type.getDeclaredConstructors())
            .filter(PublicApi::isVisible)
            .filter(constructor -> !isCanonical(constructor, header))
            .map(constructor -> modifiers(constructor) + "new " + signature(constructor))
            .sorted();
    Stream<String> methods =
        PublicApi.members(type, Class::getDeclaredMethods)
            .filter(method -> !isImplied(method))
            .sorted(comparing(ListedApiTest::signature))
            .map(method ->
                modifiers(method) + method.getAnnotatedReturnType() + " " + signature(method));
    // The order of fields is that of the code: for some enums it is an order of severity.
    return Stream.of(Stream.of("\n" + header), fields, constructors, methods)
        .flatMap(lines -> lines)
        .map(ListedApiTest::shortened)
        .collect(joining("\n  ", "", "\n"));
  }

  /** Whether it is the constructor of a record that the header shows already. */
  private static boolean isCanonical(Executable constructor, String header) {
    return header.contains(signature(constructor));
  }

  private static String header(Class<?> type) {
    Alpha alpha = type.getAnnotation(Alpha.class);
    String supertypes =
        Stream.concat(
                Stream.ofNullable(type.getGenericSuperclass()),
                Stream.of(type.getGenericInterfaces()))
            .map(Type::getTypeName)
            .filter(name -> !name.matches("java\\.lang\\.(Object|Record|Enum<.*|annotation.*)"))
            .collect(joining(", "));
    return (alpha == null ? "" : "@Alpha(\"" + alpha.value() + "\")\n")
        + (type.isSealed() ? "sealed " : "")
        // Without the modifiers, which differ between JDKs.
        + type.toGenericString().replaceFirst(".*?(?=@?interface|class|enum|record)", "")
        + (type.isRecord() ? components(type) : "")
        + (supertypes.isEmpty() ? "" : " : " + supertypes);
  }

  private static String components(Class<?> type) {
    return Stream.of(type.getRecordComponents())
        .map(component -> component.getAnnotatedType() + " " + component.getName())
        .collect(joining(", ", "(", ")"));
  }

  /** Whether it is a method of Object, a method of every enum, or an accessor of a record. */
  private static boolean isImplied(Method method) {
    Class<?> type = method.getDeclaringClass();
    return method.getName().matches("equals|hashCode|toString|values|valueOf")
        || (type.isRecord()
            && Stream.of(type.getRecordComponents())
                .anyMatch(component -> component.getAccessor().equals(method)));
  }

  private static String signature(Executable member) {
    String parameters =
        Stream.of(member.getParameters())
            .map(parameter -> parameter.getAnnotatedType() + " " + parameter.getName())
            .collect(joining(", ", "(", ")"));
    String exceptions =
        Stream.of(member.getGenericExceptionTypes()).map(Type::getTypeName).collect(joining(", "));
    return member.getName()
        + (member.isVarArgs() ? parameters.replace("[] ", "... ") : parameters)
        + (exceptions.isEmpty() ? "" : " throws " + exceptions);
  }

  private static String modifiers(Member member) {
    String modifiers =
        Modifier.toString(
            member.getModifiers() & (Modifier.PROTECTED | Modifier.ABSTRACT | Modifier.STATIC));
    return modifiers.isEmpty() ? "" : modifiers + " ";
  }

  /**
   * Removes each package, except for that of a declared type: {@code record a.Disk(java.lang.String
   * name)} becomes {@code record a.Disk(String name)}.
   */
  private static String shortened(String line) {
    return line.replace("@org.jspecify.annotations.Nullable()", "@Nullable")
        .replaceAll("(?<![\\w.]|(?:record|class|enum|interface) )([a-z]\\w*\\.)+(?=[A-Z])", "")
        .replace('$', '.');
  }
}
