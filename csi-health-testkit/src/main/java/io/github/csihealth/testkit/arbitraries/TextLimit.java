package io.github.csihealth.testkit.arbitraries;

import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Tuple;

/** Generates reasons and messages up to, and just beyond, a size limit in bytes. */
enum TextLimit {
  KUBERNETES(256, 1024),
  CSI(128, 128);

  private final int reasonBytes;
  private final int messageBytes;

  TextLimit(int reasonBytes, int messageBytes) {
    this.reasonBytes = reasonBytes;
    this.messageBytes = messageBytes;
  }

  /** There are few reasons, so that independent conditions often share one. */
  Arbitrary<String> reasons() {
    return Arbitraries.frequency(
        Tuple.of(6, "ReplicaDown"),
        Tuple.of(6, "PathsLost"),
        Tuple.of(6, "DiskSlow"),
        Tuple.of(1, "R"),
        Tuple.of(1, "replicaDown"),
        Tuple.of(1, this == CSI ? "Raid5" : "raid:5,disk_"),
        Tuple.of(2, "R".repeat(reasonBytes)));
  }

  Arbitrary<String> messages() {
    return Arbitraries.frequency(
        Tuple.of(6, ""),
        Tuple.of(5, "1 of 3 replicas is down"),
        Tuple.of(5, "2 of 3 replicas are down"),
        Tuple.of(2, "\"sda\" für 5 s 💾"),
        Tuple.of(1, " <path> & C:\\100%\n\tfailed "),
        Tuple.of(1, "m".repeat(messageBytes)),
        Tuple.of(1, "💾".repeat(messageBytes / 4)));
  }

  Arbitrary<String> invalidReasons() {
    return Arbitraries.of(
        "", "disk slow", "disk-slow", "1Disk", "Disk:", "Überhitzt", "R".repeat(reasonBytes + 1));
  }

  Arbitrary<String> invalidMessages() {
    return Arbitraries.of(
        "m".repeat(messageBytes + 1),
        "m" + "💾".repeat(messageBytes / 4),
        "two\nlines\0" + "m".repeat(messageBytes));
  }
}
