package io.github.csihealth.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.common.base.Defaults;
import com.google.common.reflect.ClassPath;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.operator.ReplacementPolicy;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ClaimHealthWriter;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.reconcile.RecoveryTracker;
import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.lang.reflect.Proxy;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each public method and constructor of the model, the engine and the operator's rules rejects a
 * null that its signature forbids, and names the parameter. Guava's {@code NullPointerTester} does
 * not check the name.
 */
class NullArgumentsTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final String TYPES_WITH_IO = ".*\\.(HealthWatcher|VolumeReplacer).*";

  @ParameterizedTest
  @ValueSource(strings = {"io.github.csihealth.model", "io.github.csihealth.(reconcile|operator)"})
  void eachForbiddenNullIsRejectedByName(String packages) throws Exception {
    assertThat(callsWithOneNull(packages))
        .filteredOn(call -> !call.isNullAllowed())
        .hasSizeGreaterThan(100)
        .filteredOn(call -> !call.isRejectedByName())
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"io.github.csihealth.model", "io.github.csihealth.(reconcile|operator)"})
  void eachAllowedNullIsAccepted(String packages) throws Exception {
    assertThat(callsWithOneNull(packages))
        .filteredOn(Call::isNullAllowed)
        .isNotEmpty()
        .filteredOn(call -> call.thrown() != null)
        .isEmpty();
  }

  /** A call with null for one parameter. */
  private record Call(Executable member, Parameter parameter, @Nullable Throwable thrown) {
    boolean isNullAllowed() {
      return parameter.getAnnotatedType().isAnnotationPresent(Nullable.class);
    }

    boolean isRejectedByName() {
      return thrown instanceof NullPointerException
          && parameter.getName().equals(thrown.getMessage());
    }
  }

  private static List<Call> callsWithOneNull(String packages) throws Exception {
    var calls = new ArrayList<Call>();
    for (Class<?> type : publicTypes(packages)) {
      for (Executable member : entryPoints(type)) {
        for (Parameter parameter : member.getParameters()) {
          if (!parameter.getType().isPrimitive()) {
            calls.add(new Call(member, parameter, callWithNull(type, member, parameter)));
          }
        }
      }
    }
    return calls;
  }

  private static List<Class<?>> publicTypes(String packages) throws IOException {
    return ClassPath.from(NullArgumentsTest.class.getClassLoader()).getAllClasses().stream()
        .filter(type -> type.getPackageName().matches(packages))
        .filter(type -> !type.getName().matches(TYPES_WITH_IO))
        .<Class<?>>map(ClassPath.ClassInfo::load)
        .filter(NullArgumentsTest::isPublic)
        .toList();
  }

  private static boolean isPublic(Class<?> type) {
    return Modifier.isPublic(type.getModifiers())
        && (type.getEnclosingClass() == null || isPublic(type.getEnclosingClass()));
  }

  private static List<Executable> entryPoints(Class<?> type) {
    Stream<Method> methods =
        Stream.of(type.getDeclaredMethods())
            .filter(method -> Modifier.isPublic(method.getModifiers()))
            .filter(method -> !Modifier.isAbstract(method.getModifiers()) && !method.isSynthetic())
            .filter(method -> !method.getName().matches("equals|valueOf"));
    return Stream.<Executable>concat(methods, Stream.of(type.getConstructors())).toList();
  }

  /** Returns what the call throws, or null. */
  private static Throwable callWithNull(Class<?> type, Executable member, Parameter missing)
      throws Exception {
    var arguments = new ArrayList<>();
    for (Parameter parameter : member.getParameters()) {
      arguments.add(parameter.equals(missing) ? null : argumentFor(parameter));
    }
    Object receiver =
        member instanceof Method && !Modifier.isStatic(member.getModifiers()) ? sample(type) : null;
    try {
      if (member instanceof Method method) {
        method.invoke(receiver, arguments.toArray());
      } else {
        ((Constructor<?>) member).newInstance(arguments.toArray());
      }
      return null;
    } catch (InvocationTargetException e) {
      return e.getCause();
    }
  }

  private static Object argumentFor(Parameter parameter) throws Exception {
    if (parameter.getType() == Map.class && parameter.getName().equals("checks")) {
      return Map.of("mount", VolumeHealthReport.HEALTHY); // An empty map of checks is rejected.
    }
    return sample(parameter.getType());
  }

  /** Returns a new value of this type. */
  private static Object sample(Class<?> type) throws Exception {
    if (type.isPrimitive()) {
      return Defaults.defaultValue(type);
    }
    if (type.isEnum()) {
      return type.getEnumConstants()[0];
    }
    if (type.isArray()) {
      return Array.newInstance(type.getComponentType(), 0);
    }
    for (Object value : samples()) {
      if (type.isInstance(value)) {
        return value;
      }
    }
    if (type.isInterface()) {
      return Proxy.newProxyInstance(
          NullArgumentsTest.class.getClassLoader(),
          new Class<?>[] {type},
          (self, method, args) -> null);
    }
    Class<?>[] parts =
        type.isRecord()
            ? Stream.of(type.getRecordComponents())
                .map(RecordComponent::getType)
                .toArray(Class<?>[]::new)
            : new Class<?>[0];
    var arguments = new ArrayList<>();
    for (Class<?> part : parts) {
      arguments.add(sample(part));
    }
    return type.getConstructor(parts).newInstance(arguments.toArray());
  }

  /**
   * Values of the types that cannot be made from their components or without arguments. The order
   * matters, because the first value that fits a type is used.
   */
  private static List<Object> samples() {
    var fault = new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow", "");
    Claim claim =
        new Claim(
            "shop",
            "data",
            "uid",
            "1",
            "pv",
            /* isBound= */ true,
            VolumeHealthStatus.ABSENT,
            List.of());
    var volume =
        new PersistentVolume(
            "pv", "a", "vol", "uid", /* isBound= */ true, Set.of(), VolumeMode.BLOCK);
    ClaimHealthWriter writer = ClaimHealthWriter.forDriver("a");
    Plan plan = writer.plan(claim, volume, Map.of("vol", VolumeHealthReport.of(fault)), NOW);
    ClaimHealthController controller = ClaimHealthController.forDriver("a");
    controller.observeAll(List.of(claim), List.of(volume));
    controller.report("vol", VolumeHealthReport.of(fault), NOW);
    JsonNode json = JsonNodeFactory.instance.objectNode();
    return List.of(
        "a",
        NOW,
        Duration.ofMinutes(1),
        List.of(),
        Set.of(),
        Map.of(),
        Optional.empty(),
        new IOException(),
        json,
        fault,
        claim,
        VolumeHealthReport.HEALTHY,
        StorageHealthReport.HEALTHY,
        LabelSelector.parse(""),
        writer,
        plan,
        plan.write().orElseThrow(),
        controller,
        controller.next(NOW).orElseThrow(),
        ClaimHealthController.builder("a"),
        NodeHealthController.builder("a"),
        NodeHealthController.builder("a").build(),
        RecoveryTracker.of(),
        RecoveryTracker.of().startPoll(List.of()),
        ReplacementPolicy.after(Duration.ofMinutes(1), Set.of(VolumeHealthStatusType.INACCESSIBLE)),
        Heartbeat.parseList(
                "{\"metadata\": {\"annotations\": {\"csihealth.github.io/driver\": \"a\"}}}")
            .get(0));
  }
}
