package io.github.csihealth.compatibility;

import static java.util.Comparator.comparing;

import com.google.common.reflect.ClassPath;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.testkit.ManualClock;
import java.io.IOException;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/** The types and members of a module that its users can name, except for generated classes. */
final class PublicApi {
  private PublicApi() {}

  /** The public types of all published modules. */
  static List<Class<?>> allTypes() throws IOException {
    var all = new ArrayList<Class<?>>();
    for (Class<?> oneOfAModule :
        List.of(
            Claim.class,
            Plan.class,
            HealthPoller.class,
            MountHealth.class,
            HealthMonitor.class,
            HealthWatcher.class,
            ManualClock.class)) {
      types(oneOfAModule).forEach(all::add);
    }
    return all;
  }

  /** Returns a name such as {@code Plan.Reason}. */
  static String nameOf(Class<?> type) {
    return type.getCanonicalName().substring(type.getPackageName().length() + 1);
  }

  /** The public types in the same folder or jar. */
  static Stream<Class<?>> types(Class<?> one) throws IOException {
    URL[] module = {one.getProtectionDomain().getCodeSource().getLocation()};
    try (var moduleAlone = new URLClassLoader(module, /* parent= */ null)) {
      return ClassPath.from(moduleAlone).getAllClasses().stream()
          .filter(type -> !type.getName().equals("module-info"))
          .filter(type -> !type.getPackageName().equals("io.github.csihealth.csi.v1"))
          .filter(type -> !type.getPackageName().contains(".internal"))
          .sorted(comparing(ClassPath.ClassInfo::getName))
          .<Class<?>>map(PublicApi::load)
          .filter(PublicApi::isPublic);
    }
  }

  /** With the test's class loader, which also has the module's dependencies. */
  private static Class<?> load(ClassPath.ClassInfo type) {
    try {
      return Class.forName(
          type.getName(), /* initialize= */ false, PublicApi.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new AssertionError(e);
    }
  }

  private static boolean isPublic(Class<?> type) {
    return Modifier.isPublic(type.getModifiers())
        && (type.getEnclosingClass() == null || isPublic(type.getEnclosingClass()));
  }

  /** The type's visible members, including those that it inherits from non-public classes. */
  static <M extends Member> Stream<M> members(Class<?> type, Function<Class<?>, M[]> own) {
    return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
        .takeWhile(declaring -> declaring == type || !isPublic(declaring))
        .flatMap(declaring -> Stream.of(own.apply(declaring)))
        .filter(PublicApi::isVisible);
  }

  static boolean isVisible(Member member) {
    return (member.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0
        && !member.isSynthetic();
  }
}
