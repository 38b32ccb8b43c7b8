package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.KubernetesVersion.V1_38;

import io.github.csihealth.model.KubernetesVersion;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class OddAnswersV138Test extends OddAnswersTest {

  @Override
  KubernetesVersion version() {
    return V1_38;
  }
}
