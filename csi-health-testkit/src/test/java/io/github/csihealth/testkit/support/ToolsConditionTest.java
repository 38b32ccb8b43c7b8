package io.github.csihealth.testkit.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisabledOnOs(OS.WINDOWS)
@Isolated("A process that another test forks can hold the script open, which keeps it from running")
class ToolsConditionTest {
  @TempDir private Path folder;

  @Test
  void aMissingToolIsNamedWithTheCommandThatBuildsIt() throws IOException {
    install("etcd", "");
    assertThat(ToolsCondition.problem(folder.toString(), "etcd", "promtool").orElseThrow())
        .contains("no supported promtool", ".ci/build-tools etcd promtool");
  }

  @ParameterizedTest
  @CsvSource({"v1.33.0, false", "v1.37.2, true"})
  void anApiServerMustKnowVolumeHealth(String version, boolean isUsable) throws IOException {
    install("kube-apiserver", "Kubernetes " + version);
    assertThat(ToolsCondition.problem(folder.toString(), "kube-apiserver").isEmpty())
        .isEqualTo(isUsable);
  }

  private void install(String tool, String output) throws IOException {
    Path script = Files.writeString(folder.resolve(tool), "#!/bin/sh\necho " + output);
    assertThat(script.toFile().setExecutable(true)).isTrue();
  }
}
