package io.github.csihealth.examples.monitor.status;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.Program;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("It replaces the standard input.")
class StandardInputTest {

  /** The items in a response of the API server have no kind. */
  @Test
  void statusReadsTheStandardInput() {
    InputStream terminal = System.in;
    String list =
        """
        {"kind": "PersistentVolumeClaimList", "items": [
          {"metadata": {"name": "data"}, "status": {"healthStatus": {"healthConditions": [
            {"status": "DataLoss", "reason": "DiskDied"}]}}}]}
        """;
    System.setIn(new ByteArrayInputStream(list.getBytes(UTF_8)));
    try {
      assertThat(Program.run("status", "--filename", "-").out())
          .contains("DiskDied")
          .endsWith(
              "1 condition in 1 PersistentVolumeClaim, 0 Pods, 0 CSINodes;"
                  + " incomplete, see the gaps above\n");
    } finally {
      System.setIn(terminal);
    }
  }
}
