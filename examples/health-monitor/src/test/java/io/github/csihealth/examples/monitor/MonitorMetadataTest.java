package io.github.csihealth.examples.monitor;

import static io.github.csihealth.testkit.support.NativeMetadata.ALL_MEMBERS;
import static io.github.csihealth.testkit.support.NativeMetadata.classesBeside;
import static io.github.csihealth.testkit.support.NativeMetadata.entry;
import static io.github.csihealth.testkit.support.NativeMetadata.isAnnotatedFrom;

import io.github.csihealth.examples.monitor.base.Version;
import io.github.csihealth.examples.monitor.node.lease.NodeReport;
import io.github.csihealth.examples.monitor.status.inventory.VolumeEntry;
import io.github.csihealth.testkit.support.NativeMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The monitor's jar has the metadata that its native binary needs. */
class MonitorMetadataTest {
  /** Jackson or picocli use these classes too, although they have no annotation. */
  private static final Set<Class<?>> UNANNOTATED =
      Set.of(NodeReport.class, NodeReport.Finding.class, VolumeEntry.Kept.class, Version.class);

  private final NativeMetadata metadata = new NativeMetadata(Path.of("../health-monitor"));

  @Test
  void eachCommandAndJsonValueHasAnEntry() throws IOException {
    Stream<Class<?>> annotated =
        classesBeside(Version.class, ".*\\.examples\\.monitor\\..*")
            .filter(type ->
                isAnnotatedFrom("picocli", type) || isAnnotatedFrom("com.fasterxml.jackson", type));

    metadata.assertGenerated(
        "monitor",
        Stream.concat(annotated, UNANNOTATED.stream())
            .map(type -> entry(type.getName(), ALL_MEMBERS)));
  }

  @Test
  void noOtherEntryNamesSomethingThatIsGone() throws IOException {
    metadata.assertOtherEntriesExist();
  }
}
