package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.KubernetesVersion.V1_38;

import io.github.csihealth.model.KubernetesVersion;
import org.junit.jupiter.api.Tag;

/** The tests of {@link OddAnswersTest}, on Kubernetes v1.38. */
@Tag("slow")
class OddAnswersV138Test extends OddAnswersTest {

  @Override
  KubernetesVersion version() {
    return V1_38;
  }
}
