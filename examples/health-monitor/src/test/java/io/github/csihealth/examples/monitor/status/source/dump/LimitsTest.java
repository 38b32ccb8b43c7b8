package io.github.csihealth.examples.monitor.status.source.dump;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** The default limits for all files together. */
class LimitsTest {

  private final Limits limits = new Limits();

  @Test
  void twoGibibytesOfTextAreAllowed() {
    limits.text().add(2L << 30);
    assertThatThrownBy(() -> limits.text().add(1)).hasMessageEndingWith("2 GiB of text");
  }

  @Test
  void sixteenGibibytesInArchivesAreAllowed() {
    limits.archives().add(16L << 30);
    assertThatThrownBy(() -> limits.archives().add(1)).hasMessageEndingWith("16 GiB in archives");
  }

  @Test
  void twoMillionObjectsAreAllowed() {
    limits.objects().add(2_000_000);
    assertThatThrownBy(() -> limits.objects().add(1)).hasMessageContaining("2000000 objects");
  }
}
