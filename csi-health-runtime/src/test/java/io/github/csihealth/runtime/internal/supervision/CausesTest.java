package io.github.csihealth.runtime.internal.supervision;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ConnectException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class CausesTest {

  @Test
  void aDescriptionNamesTheRootCauseAndNoWrapper() {
    var root = new ConnectException("refused");
    assertThat(Causes.describe(new ExecutionException(new CompletionException(root))))
        .isEqualTo("java.net.ConnectException: refused");
    assertThat(Causes.describe(new ExecutionException(new IOException("x".repeat(999), root))))
        .startsWith("java.io.IOException: xxx")
        .endsWith("..., caused by java.net.ConnectException: refused");
  }

  @Test
  void aLoopOfCausesIsDescribed() {
    var first = new IOException("first");
    first.initCause(new IOException("second", first));
    assertThat(Causes.describe(first)).startsWith("java.io.IOException: first");
  }
}
