package io.github.csihealth.testkit.arbitraries;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.cluster.ClusterProvider;
import java.util.Set;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.providers.ArbitraryProvider;
import net.jqwik.api.providers.TypeUsage;

class ProviderPriorityTest {
  @Example
  void aUsersProviderHasAHigherPriority() {
    var own =
        new ArbitraryProvider() {
          @Override
          public boolean canProvideFor(TypeUsage type) {
            return true;
          }

          @Override
          public Set<Arbitrary<?>> provideFor(TypeUsage type, SubtypeProvider subtypes) {
            return Set.of();
          }
        };
    assertThat(own.priority())
        .isGreaterThan(new HealthProvider().priority())
        .isGreaterThan(new ClusterProvider().priority());
  }
}
