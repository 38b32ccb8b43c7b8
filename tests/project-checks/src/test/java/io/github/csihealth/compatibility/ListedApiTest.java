package io.github.csihealth.compatibility;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.ClassPath;
import io.github.csihealth.ProjectFiles;
import io.github.csihealth.model.Alpha;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files in docs/api list the public API, so that nothing is lost and a review sees changes. */
class ListedApiTest {

  private static final String UPDATE =
      "mvn -pl tests/project-checks -am test -Dapi.update -Dtest=ListedApiTest"
          + " -Dsurefire.failIfNoSpecifiedTests=false";

  @ParameterizedTest
  @CsvSource({
    "csi-health-model, io.github.csihealth.model.Claim",
    "csi-health-reconcile, io.github.csihealth.reconcile.Plan",
    "csi-health-proto, io.github.csihealth.csi.HealthPoller",
    "csi-health-runtime, io.github.csihealth.runtime.HealthMonitor",
    "csi-health-testkit, io.github.csihealth.testkit.ManualClock"
  })
  void listsAreComplete(String module, Class<?> oneOfItsTypes) throws IOException {
    String api =
        "The public API of %s, without the classes made from csi.proto.\n".formatted(module)
            + types(oneOfItsTypes).map(ListedApiTest::described).collect(joining());
    Path list = ProjectFiles.ROOT.resolve("docs/api/" + module + ".txt");
    assertThat(ApiList.breakingChanges(Files.readString(list), api))
        .as(
            "Released API must keep working: see \"Nothing breaks\" in CONTRIBUTING.md."
                + " If it was never released, edit %s yourself",
            list)
        .isEmpty();
    if (Boolean.getBoolean("api.update")) {
      Files.writeString(list, api);
    }
    assertThat(list).as("The API has changed. Update its list: " + UPDATE).hasContent(api);
  }

  /** The public types in the same folder or jar. */
  private static Stream<Class<?>> types(Class<?> one) throws IOException {
    URL[] module = {one.getProtectionDomain().getCodeSource().getLocation()};
    try (var moduleAlone = new URLClassLoader(module, /* parent= */ null)) {
      return ClassPath.from(moduleAlone).getAllClasses().stream()
          .filter(type -> !type.getName().equals("module-info"))
          .filter(type -> !type.getPackageName().equals("io.github.csihealth.csi.v1"))
          .filter(type -> !type.getPackageName().contains(".internal"))
          .sorted(comparing(ClassPath.ClassInfo::getName))
          .<Class<?>>map(ListedApiTest::load)
          .filter(ListedApiTest::isPublic);
    }
  }

  /** With the test's class loader, which also has the module's dependencies. */
  private static Class<?> load(ClassPath.ClassInfo type) {
    try {
      return Class.forName(
          type.getName(), /* initialize= */ false, ListedApiTest.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }

  private static boolean isPublic(Class<?> type) {
    return Modifier.isPublic(type.getModifiers())
        && (type.getEnclosingClass() == null || isPublic(type.getEnclosingClass()));
  }

  /** The header of a type, and below it each member that the header does not show. */
  private static String described(Class<?> type) {
    String header = header(type);
    Stream<String> fields =
        members(type, Class::getDeclaredFields)
            .map(
                field ->
                    field.isEnumConstant()
                        ? deprecated(field) + field.getName()
                        : modifiers(field) + field.getAnnotatedType() + " " + field.getName());
    Stream<String> constructors =
        Stream.of(type.getDeclaredConstructors())
            .filter(ListedApiTest::isVisible)
            .filter(constructor -> !isCanonical(constructor, header))
            .map(constructor -> modifiers(constructor) + "new " + signature(constructor))
            .sorted();
    Stream<String> methods =
        members(type, Class::getDeclaredMethods)
            .filter(method -> !isImplied(method))
            .sorted(comparing(ListedApiTest::signature))
            .map(
                method ->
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
        + deprecated(type)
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

  /** The type's visible members, including those that it inherits from non-public classes. */
  private static <M extends Member> Stream<M> members(Class<?> type, Function<Class<?>, M[]> own) {
    return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
        .takeWhile(declaring -> declaring == type || !isPublic(declaring))
        .flatMap(declaring -> Stream.of(own.apply(declaring)))
        .filter(ListedApiTest::isVisible);
  }

  private static boolean isVisible(Member member) {
    return (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
        && !member.isSynthetic();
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

  private static <M extends AnnotatedElement & Member> String modifiers(M member) {
    String modifiers =
        Modifier.toString(
            member.getModifiers() & (Modifier.PROTECTED | Modifier.ABSTRACT | Modifier.STATIC));
    return deprecated(member) + (modifiers.isEmpty() ? "" : modifiers + " ");
  }

  private static String deprecated(AnnotatedElement element) {
    return element.isAnnotationPresent(Deprecated.class) ? "@Deprecated " : "";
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
