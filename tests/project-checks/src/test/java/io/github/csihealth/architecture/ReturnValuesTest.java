package io.github.csihealth.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.ClassPath;
import com.google.errorprone.annotations.CheckReturnValue;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A call such as {@code health.list(source);} does nothing, so tools must be able to flag it. */
class ReturnValuesTest {
  /** The types whose fluent methods have an effect, such as changing the object itself. */
  private static final String WITH_EFFECTS =
      "Builder|.*Assert|ContractOptions|DriverConformance|ManualClock|FakeCluster|FakeDriver|FakeMonitor|Plan";

  @Test
  void eachMethodThatReturnsAModifiedCopyIsMarked() throws IOException {
    List<Method> copying =
        ClassPath.from(getClass().getClassLoader()).getAllClasses().stream()
            .filter(type -> type.getPackageName().startsWith("io.github.csihealth"))
            .filter(
                type -> !type.getPackageName().matches(".*\\.(internal|examples|v1|support)\\b.*"))
            .filter(type -> !type.getSimpleName().matches(WITH_EFFECTS))
            .<Class<?>>map(ClassPath.ClassInfo::load)
            .filter(type -> Modifier.isPublic(type.getModifiers()))
            .flatMap(type -> Stream.of(type.getDeclaredMethods()))
            .filter(ReturnValuesTest::returnsOwnType)
            .toList();

    assertThat(copying).hasSizeGreaterThan(40).allMatch(ReturnValuesTest::isMarked);
  }

  private static boolean isMarked(Method method) {
    Class<?> type = method.getDeclaringClass();
    return Stream.<AnnotatedElement>of(method, type, type.getPackage())
        .anyMatch(element -> element.isAnnotationPresent(CheckReturnValue.class));
  }

  private static boolean returnsOwnType(Method method) {
    return Modifier.isPublic(method.getModifiers())
        && !Modifier.isStatic(method.getModifiers())
        && method.getReturnType() == method.getDeclaringClass();
  }
}
