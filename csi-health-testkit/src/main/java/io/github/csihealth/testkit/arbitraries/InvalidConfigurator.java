package io.github.csihealth.testkit.arbitraries;

import net.jqwik.api.Arbitrary;
import net.jqwik.api.arbitraries.ArbitraryDecorator;
import net.jqwik.api.configurators.ArbitraryConfigurator;
import net.jqwik.api.providers.TypeUsage;

/**
 * Rejects {@link Invalid} on values that {@link HealthProvider} has not chosen for it. jqwik loads
 * this class as a service, so tests do not use it directly.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not allow @hidden on a class.
public final class InvalidConfigurator implements ArbitraryConfigurator {

  /** Marks a generator as the one that was chosen for the annotation. */
  static final class InvalidValues<T> extends ArbitraryDecorator<T> {
    private final Arbitrary<T> values;

    InvalidValues(Arbitrary<T> values) {
      this.values = values;
    }

    @Override
    protected Arbitrary<T> arbitrary() {
      return values;
    }
  }

  @Override
  @SuppressWarnings("NullAway") // NullAway sees jqwik's nullable bound of T.
  public <T> Arbitrary<T> configure(Arbitrary<T> values, TypeUsage type) {
    if (!type.isAnnotated(Invalid.class)) {
      return values;
    }
    if (!(values instanceof InvalidValues<?>)) {
      throw new IllegalArgumentException(
          "@Invalid has no effect on this %s. It applies only to the types that HealthArbitraries lists, and only if the testkit generates them. For a collection, annotate the type argument, as in List<@Invalid VolumeHealthReport>. If you provide the values yourself, remove the annotation, and use a generator such as HealthArbitraries.invalidVolumeReports()"
              .formatted(type.getRawType().getSimpleName()));
    }
    UnusedAnnotationHook.recordUse(Invalid.class);
    return values;
  }

  /** Runs before other configurators, which would hide the marker by wrapping the generator. */
  @Override
  public int order() {
    return Integer.MIN_VALUE;
  }
}
