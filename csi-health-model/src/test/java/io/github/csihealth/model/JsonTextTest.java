package io.github.csihealth.model;

import static io.github.csihealth.model.TestJson.FAILED_PVC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the {@code parse} methods make of text that is not plain JSON. */
class JsonTextTest {
  @ParameterizedTest
  @ValueSource(strings = {"", " ", "{", "{}}", "{\"a\":\n oops}", "\u0000"})
  void textThatIsNoJsonIsRefused(String text) {
    assertThatThrownBy(() -> Claim.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("not JSON: ");
  }

  @Test
  void theErrorSaysWhereTheTextIsNoJson() {
    assertThatThrownBy(() -> Claim.parse("{\"a\":\n oops}")).hasMessageContaining("line 2, column");
  }

  @Test
  void onlyTheErrorForYamlRecommendsFromTree() {
    assertThatThrownBy(() -> Pod.parse("---\n# A pod\nkind: Pod\n"))
        .hasMessageContainingAll("not JSON", "fromTree");
    assertThatThrownBy(() -> Pod.parse("{\"kind\": ")).hasMessageNotContaining("fromTree");
  }

  @Test
  void aByteOrderMarkIsSkipped() {
    assertThat(Claim.parse("\uFEFF" + FAILED_PVC)).isEqualTo(Claim.parse(FAILED_PVC));
  }
}
