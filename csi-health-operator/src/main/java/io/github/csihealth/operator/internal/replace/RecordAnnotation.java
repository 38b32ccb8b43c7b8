package io.github.csihealth.operator.internal.replace;

/**
 * The annotations in which the old PV records a replacement.
 *
 * <p>The script {@code examples/remediator/go-back} repeats all keys but that of {@link #SINCE} in
 * its variable {@code no_record}, so change both together.
 */
enum RecordAnnotation {
  /** The time at which the replacement began. It stays on the PV of a finished replacement. */
  SINCE("csihealth.github.io/replaced-since"),

  /**
   * The kind and name of the workload whose replacements run one at a time. Without it, the
   * replacement takes turns with all others in its namespace.
   */
  WORKLOAD("csihealth.github.io/workload"),

  /** The time of the replacement's last progress. A stored record may lack it. */
  WAITING_SINCE("csihealth.github.io/waiting-since"),

  /** The JSON from which to create the new PVC. */
  CLAIM("csihealth.github.io/claim"),

  /**
   * Whether the deletion of the PVC is pending or was requested. The records of older remediators
   * lack it, and their deletions count as requested.
   */
  DELETION("csihealth.github.io/deletion"),

  /**
   * Set while the deletion is pending again, after an attempt was reverted. The next attempt
   * removes it, so the later stages never have it.
   */
  DELETION_REJECTED("csihealth.github.io/deletion-rejected"),

  /** The number of pods that may still be evicted. It is absent until the first eviction. */
  EVICTIONS_LEFT("csihealth.github.io/evictions-left"),

  /** Set from when the new PVC exists until a pod that uses it is Ready. */
  AWAITING_READY("csihealth.github.io/awaiting-ready");

  private final String key;

  RecordAnnotation(String key) {
    this.key = key;
  }

  String key() {
    return key;
  }
}
