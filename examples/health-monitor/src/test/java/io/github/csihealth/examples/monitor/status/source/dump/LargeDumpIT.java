package io.github.csihealth.examples.monitor.status.source.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.Launcher;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.Yaml;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The packaged {@code status} on one list of 200 MB, in which every PVC is unhealthy. */
@Tag("nightly")
class LargeDumpIT {

  private static final String PVC =
      """
      - apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          annotations:
            pv.kubernetes.io/bind-completed: "yes"
            pv.kubernetes.io/bound-by-controller: "yes"
            volume.kubernetes.io/storage-provisioner: disk.example.com
          creationTimestamp: "2026-01-01T00:00:00Z"
          finalizers:
          - kubernetes.io/pvc-protection
          labels:
            app: db
          name: data-NUMBER
          namespace: shop
          resourceVersion: "NUMBER"
          uid: UID
        spec:
          accessModes:
          - ReadWriteOnce
          resources:
            requests:
              storage: 1Gi
          storageClassName: standard
          volumeMode: Filesystem
          volumeName: pvc-UID
        status:
          healthStatus:
            healthConditions:
            - message: 1 of 3 replicas is down
              reason: ReplicaDown
              status: Degraded
            lastTransitionTime: "2026-01-02T00:00:00Z"
          phase: Bound
      """;

  @TempDir private Path folder;

  @Test
  void yamlFitsASmallHeap() throws Exception {
    assertAllAreShown(writeList("apiVersion: v1\nitems:\n", PVC, "", "kind: List\n"));
  }

  @Test
  void jsonFitsASmallHeapAndASmallerOneIsAClearError() throws Exception {
    String pvc = Yaml.parse(PVC).get(0).toPrettyString();
    assertAllAreShown(writeList("{\"items\": [", pvc, ",", "], \"kind\": \"List\"}"));
    status("48m").assertFailed(Code.USAGE, "do not fit in a heap", "-Xmx");
  }

  /** One PVC of 15 MiB, just below the limit. A counter replaces %s, so that keys differ. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          start                  | repeated value | end
          {"spec": {"volumes": [ | {},            | {}]},
          {                      | "%s": [],      | "spec": {},
          {"spec": {"note": "    | x              | "},
          {spec: {volumes: [     | {a: 1},        | {}]},
          {spec: {note: "        | x              | "},
          """)
  void anObjectOfTinyValuesFitsASmallHeap(String start, String value, String end) throws Exception {
    var text = new StringBuilder(start);
    for (int i = 0; text.length() < 15 << 20; i++) {
      text.append(value.replace("%s", String.valueOf(i)));
    }
    Files.writeString(
        folder.resolve("dump"),
        text
            + end
            + """
            "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
            "status": {"healthStatus": {"healthConditions": [{"status": "Degraded", "reason": "ReplicaDown"}]}}}
            """
                .replace('\n', ' '));
    assertAllAreShown(1);
  }

  private void assertAllAreShown(int count) throws Exception {
    Program status = status("256m");
    assertThat(status.code()).as(status.err()).isZero();
    assertThat(status.out().lines().filter(line -> line.contains("ReplicaDown")).count())
        .isEqualTo(count);
  }

  /** Returns the number of items. */
  private int writeList(String start, String item, String separator, String end)
      throws IOException {
    int count = 0;
    try (Writer out = Files.newBufferedWriter(folder.resolve("dump"))) {
      out.write(start);
      for (long size = 0; size < 200_000_000; count++) {
        String text =
            item.replace("NUMBER", String.valueOf(count))
                .replace("UID", new UUID(0, count).toString());
        out.write(count == 0 ? text : separator + text);
        size += text.length();
      }
      out.write(end);
    }
    return count;
  }

  private Program status(String heap) throws Exception {
    String dump = folder.resolve("dump").toString();
    return Program.spawn(Launcher.TESTED.command(List.of("-Xmx" + heap), "status", "-f", dump));
  }
}
