package io.github.csihealth.examples.monitor.status;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.cli.MainCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("It sets a system property.")
class FullHeapTest {
  private static final String NATIVE = "org.graalvm.nativeimage.imagecode";

  @TempDir private Path folder;

  @Test
  void onlyTheJvmIsAdvisedToUseJavaOpts() throws IOException {
    assertThat(errorWithFullHeap()).contains("-Xmx in JAVA_OPTS");
    System.setProperty(NATIVE, "runtime");
    try {
      assertThat(errorWithFullHeap()).contains("-Xmx as an argument").doesNotContain("JAVA_OPTS");
    } finally {
      System.clearProperty(NATIVE);
    }
  }

  private String errorWithFullHeap() throws IOException {
    Path dump =
        Files.writeString(
            folder.resolve("dump"), "{\"kind\": \"Pod\", \"metadata\": {\"name\": \"web\"}}");
    var out =
        new OutputStream() {
          @Override
          public void write(int value) {
            throw new OutOfMemoryError();
          }

          @Override
          public void write(byte[] values, int offset, int length) {
            throw new OutOfMemoryError();
          }
        };
    var err = new ByteArrayOutputStream();
    MainCommand.execute(
        Map.of(), /* halt= */ unused -> {}, out, err, "status", "--filename=" + dump);
    return err.toString(UTF_8);
  }
}
