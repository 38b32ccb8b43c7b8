package io.github.csihealth.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Locale;
import net.jqwik.api.Arbitraries;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("It changes the default locale.")
class DefaultLocaleTest {
  private final Locale original = Locale.getDefault(Locale.Category.FORMAT);

  @AfterEach
  void restoreLocale() {
    Locale.setDefault(Locale.Category.FORMAT, original);
  }

  @Test
  void generatedPvcsHaveValidNamesInALocaleWithOtherDigits() {
    Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-EG"));

    List<String> names =
        Arbitraries.defaultFor(TestCluster.class)
            .sampleStream()
            .flatMap(cluster -> cluster.volumes().stream())
            .map(volume -> volume.claim().name())
            .limit(5)
            .toList();

    assertThat(names).hasSize(5).allMatch(name -> name.matches("data-web-[0-9]+"));
  }
}
