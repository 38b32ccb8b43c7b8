package io.github.csihealth.testkit.assertions;

import io.github.csihealth.testkit.apiserver.FakeCluster;
import java.util.List;
import org.assertj.core.api.AbstractAssert;

/**
 * Assertions on the volumes of a {@link FakeCluster}. Create them with {@link
 * HealthAssertions#assertThat(FakeCluster)}.
 */
public final class ClusterAssert extends AbstractAssert<ClusterAssert, FakeCluster> {

  ClusterAssert(FakeCluster actual) {
    super(actual, ClusterAssert.class);
  }

  /**
   * Verifies that no PersistentVolume has been reclaimed or deleted. {@link
   * FakeCluster#destroyedVolumes} says which volumes the cluster reclaims, and what happens if a
   * PVC is still Terminating.
   */
  public ClusterAssert hasDestroyedNoVolume() {
    isNotNull();
    List<String> destroyed = actual.destroyedVolumes();
    if (!destroyed.isEmpty()) {
      throw failure(
          "%nExpecting the cluster to have destroyed no volume%nbut these are gone: %s%nA PersistentVolume must have the reclaim policy Retain from before its PVC is deleted, and must keep it",
          destroyed);
    }
    return this;
  }
}
