package io.github.csihealth.testkit.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class NettyVersionsTest {

  @Test
  void onlyAMixOfMinorVersionsIsAProblem() {
    assertThat(
            NettyVersions.problemOf(
                Map.of("netty-common", "4.1.130.Final", "netty-buffer", "4.1.112.Final")))
        .isEmpty();
    assertThat(
            NettyVersions.problemOf(
                    Map.of("netty-common", "4.1.130.Final", "netty-buffer", "4.2.7.Final"))
                .orElseThrow())
        .contains(
            "netty-common 4.1.130.Final, netty-buffer 4.2.7.Final",
            "io.netty:netty-bom",
            "probably 4.1.130.Final");
  }
}
