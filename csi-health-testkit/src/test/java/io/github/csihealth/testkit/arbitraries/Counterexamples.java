package io.github.csihealth.testkit.arbitraries;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.function.Predicate;
import net.jqwik.api.AfterFailureMode;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.lifecycle.AroundPropertyHook;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.lifecycle.PropertyExecutor;
import net.jqwik.api.lifecycle.PropertyLifecycleContext;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Lets jqwik falsify a property with a given seed, from within a test. */
final class Counterexamples {
  private record Search(Arbitrary<?> values, int tries, long seed, Predicate<Object> property) {}

  // jqwik creates the two nested classes itself, so find() shares these fields with them.
  private static Search search;
  private static PropertyExecutionResult result;

  private Counterexamples() {}

  /** Returns the shrunk counterexample, and fails if there is none. */
  @SuppressWarnings("unchecked") // All samples come from the given generator.
  static synchronized <T> T find(Arbitrary<T> values, int tries, long seed, Predicate<T> property) {
    search = new Search(values, tries, seed, value -> property.test((T) value));
    result = null;
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(selectClass(Falsified.class))
                .configurationParameter("jqwik.reporting.usejunitplatform", "true")
                .build());
    if (result.status() != PropertyExecutionResult.Status.FAILED) {
      throw new AssertionError("no counterexample with seed " + seed);
    }
    return (T) result.falsifiedParameters().orElseThrow().get(0);
  }

  static class Falsified {
    @Provide
    Arbitrary<?> values() {
      return search.values();
    }

    @Property(shrinking = ShrinkingMode.FULL, afterFailure = AfterFailureMode.RANDOM_SEED)
    @AddLifecycleHook(WithSeed.class)
    boolean holds(@ForAll("values") Object value) {
      return search.property().test(value);
    }
  }

  static class WithSeed implements AroundPropertyHook {
    @Override
    public PropertyExecutionResult aroundProperty(
        PropertyLifecycleContext context, PropertyExecutor property) {
      context.attributes().setTries(search.tries());
      context.attributes().setSeed(Long.toString(search.seed()));
      result = property.execute();
      return result.mapToSuccessful();
    }
  }
}
