package io.github.csihealth.model;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LabelSelectorTest {
  /** The labels are app=web, size=3 and example.com/empty without a value. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // selector | matches
        "''|true",
        "app|true",
        "!app|false",
        "app=web|true",
        "app == web|true",
        "app!=web|false",
        "tier!=db|true",
        "tier=|false",
        "example.com/empty=|true",
        "app in (db, web)|true",
        "app in(db)|false",
        "app notin (db,web)|false",
        "tier notin (db),app in (a,web),!x|true",
        "app=web,tier|false",
        "size>1,size<10|true",
        "size>3|false",
        "app>1|false",
        "example.com/empty in ()|true"
      })
  void selectsAsKubectlDoes(String selector, boolean matches) {
    assertThat(
            LabelSelector.parse(selector)
                .matches(Map.of("app", "web", "size", "3", "example.com/empty", "")))
        .isEqualTo(matches);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "app:web",
        "app in web",
        "=web",
        "app web",
        "size>big",
        "app=a=b",
        "app=a b",
        "app=-web",
        "app=web;",
        "-app",
        "a/b/c",
        "/app",
        "Example.com/app",
        "app in (a b)",
        "app in (a",
        "!app=web",
        "app=(web)"
      })
  void namesTheInvalidTerm(String term) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> LabelSelector.parse("a=b," + term))
        .withMessageContaining('"' + term + '"');
  }

  @ParameterizedTest
  @ValueSource(strings = {"a=b,", ",a=b", "a,,b", ","})
  void quotesASelectorWithAnEmptyTerm(String selector) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> LabelSelector.parse(selector))
        .withMessageContaining('"' + selector + "\"; remove the comma");
  }

  @Test
  void aKeyPrefixHasAtMost253Characters() {
    String key = "a".repeat(253) + "/app";
    assertThat(LabelSelector.parse(key).matches(Map.of(key, "web"))).isTrue();
    assertThatIllegalArgumentException().isThrownBy(() -> LabelSelector.parse("a" + key));
  }

  /** In quadratic time, this would take hours. */
  @Test
  @Timeout(value = 2, unit = MINUTES, threadMode = SEPARATE_THREAD)
  void aSelectorMayHaveAMillionTerms() {
    assertThat(LabelSelector.parse("a,".repeat(1_000_000) + "a").matches(Map.of("a", ""))).isTrue();
  }
}
