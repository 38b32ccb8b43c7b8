package io.github.csihealth.testkit.arbitraries;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.reflect.TypeToken;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedArrayType;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.AnnotatedWildcardType;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropagationMode;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;

/**
 * Fails a property if jqwik has ignored one of its {@link Invalid} or {@link WithFailedChecks}
 * annotations. The configurators cannot notice that, because jqwik does not call them under a
 * {@code @Domain}, or for the type arguments of a provided value. jqwik loads this class as a
 * service, so tests do not use it directly.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not allow @hidden on a class.
public final class UnusedAnnotationHook implements AroundPropertyHook {
  private static final List<Class<? extends Annotation>> ANNOTATIONS =
      List.of(Invalid.class, WithFailedChecks.class);

  /** The annotations that the configurators have applied for the running property. */
  private static final ScopedValue<Multiset<Class<?>>> USES = ScopedValue.newInstance();

  static void recordUse(Class<? extends Annotation> annotation) {
    if (USES.isBound()) { // Generators also work outside a property.
      USES.get().add(annotation);
    }
  }

  @Override
  public PropagationMode propagateTo() {
    return PropagationMode.ALL_DESCENDANTS;
  }

  /** Runs inside all other hooks, so that they see the failure. */
  @Override
  public int aroundPropertyProximity() {
    return Integer.MAX_VALUE;
  }

  @Override
  public PropertyExecutionResult aroundProperty(
      PropertyLifecycleContext context, PropertyExecutor property) {
    Multiset<Class<?>> uses = HashMultiset.create();
    PropertyExecutionResult result = ScopedValue.where(USES, uses).call(property::execute);
    if (result.status() != PropertyExecutionResult.Status.SUCCESSFUL) {
      return result;
    }
    for (Class<? extends Annotation> annotation : ANNOTATIONS) {
      Optional<String> problem =
          findOnProvideMethod(annotation, context.testInstances())
              .or(() ->
                  findOnParameter(annotation, context.targetMethod(), uses.count(annotation)));
      if (problem.isPresent()) {
        return result.mapToFailed(new IllegalArgumentException(problem.get()));
      }
    }
    return result;
  }

  private static Optional<String> findOnProvideMethod(
      Class<? extends Annotation> annotation, List<Object> tests) {
    return tests.stream()
        .<Class<?>>flatMap(test -> TypeToken.of(test.getClass()).getTypes().rawTypes().stream())
        .flatMap(type -> Stream.of(type.getDeclaredMethods()))
        .filter(method -> method.isAnnotationPresent(Provide.class))
        .filter(method -> count(annotation, method.getAnnotatedReturnType()) > 0)
        .findFirst()
        .map(method ->
            "@%s has no effect on the @Provide method %s. Remove it. @WithFailedChecks belongs on the @ForAll parameter, and invalid values come from generators such as HealthArbitraries.invalidVolumeReports()"
                .formatted(annotation.getSimpleName(), method.getName()));
  }

  private static Optional<String> findOnParameter(
      Class<? extends Annotation> annotation, Method property, int uses) {
    if (uses >= countInParameters(annotation, property)) {
      return Optional.empty();
    }
    return Optional.of(
        "@%s has no effect on a parameter of %s. Under a @Domain, also add @Domain(DomainContext.Global.class). Otherwise remove the annotation, because it cannot change values that come from @FromData, or from inside a value that you provide"
            .formatted(annotation.getSimpleName(), property.getName()));
  }

  private static int countInParameters(Class<? extends Annotation> annotation, Method property) {
    int count = 0;
    for (Parameter parameter : property.getParameters()) {
      // Java repeats the annotation of a parameter on its type, unless the type's name is
      // qualified.
      int onParameter = parameter.isAnnotationPresent(annotation) ? 1 : 0;
      count += Math.max(onParameter, count(annotation, parameter.getAnnotatedType()));
    }
    return count;
  }

  /** Counts the annotation on a type, and on the types that it is made of. */
  private static int count(Class<? extends Annotation> annotation, AnnotatedType type) {
    List<AnnotatedType> parts =
        switch (type) {
          case AnnotatedParameterizedType generic ->
              List.of(generic.getAnnotatedActualTypeArguments());
          case AnnotatedArrayType array -> List.of(array.getAnnotatedGenericComponentType());
          case AnnotatedWildcardType wildcard -> List.of(wildcard.getAnnotatedUpperBounds());
          default -> List.of();
        };
    int onType = type.isAnnotationPresent(annotation) ? 1 : 0;
    return onType + parts.stream().mapToInt(part -> count(annotation, part)).sum();
  }
}
