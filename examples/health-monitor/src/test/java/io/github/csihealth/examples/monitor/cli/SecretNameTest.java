package io.github.csihealth.examples.monitor.cli;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class SecretNameTest {

  @ParameterizedTest
  @ValueSource(strings = {"", "name", "/name", "namespace/", "a/b/c"})
  void aNameThatIsNotNamespaceSlashNameIsRejected(String text) {
    assertThatThrownBy(() -> SecretName.parse(text)).isInstanceOf(TypeConversionException.class);
  }
}
