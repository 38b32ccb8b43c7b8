package io.github.csihealth.csi.internal.poll;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import io.github.csihealth.csi.internal.mapping.Markers;
import io.github.csihealth.csi.internal.redact.Redactor;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Removes the secrets that were sent to a driver from its responses. {@link Markers} stay as they
 * are: their text is constant, and without them a partial response would clear stored faults.
 */
public final class RedactedHealth {

  private final Map<String, String> secrets;

  /** The redactor, which is created once, when the first response has text to redact. */
  private final Supplier<UnaryOperator<String>> withoutSecrets;

  public RedactedHealth(Map<String, String> secrets) {
    this.secrets = secrets;
    this.withoutSecrets = Suppliers.memoize(() -> Redactor.ofEntries(secrets.entrySet()));
  }

  /**
   * Returns the message without the secrets. Call this before converting the message to a report,
   * which truncates texts and hashes reasons, so that a secret might no longer be recognized.
   */
  public VolumeHealth redact(VolumeHealth health) {
    if (secrets.isEmpty() || health.getHealthStatusesCount() == 0) {
      return health;
    }
    VolumeHealth.Builder redacted = health.toBuilder();
    for (VolumeHealthEntry.Builder entry : redacted.getHealthStatusesBuilderList()) {
      if (!Markers.isMarker(entry.build())) {
        entry
            .setReason(withoutSecrets.get().apply(entry.getReason()))
            .setMessage(withoutSecrets.get().apply(entry.getMessage()));
      }
    }
    return redacted.build();
  }

  public NodeGetStorageHealthResponse redact(NodeGetStorageHealthResponse storage) {
    var redacted = storage.toBuilder();
    for (var backend : redacted.getBackendHealthBuilderList()) {
      if (!Markers.isMarker(backend.build())) {
        backend
            .setReason(withoutSecrets.get().apply(backend.getReason()))
            .setMessage(withoutSecrets.get().apply(backend.getMessage()));
      }
    }
    return redacted.build();
  }
}
