package io.github.csihealth.runtime.internal.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ticker;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.model.PersistentVolume;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Knows which Secret goes with which call to the driver. */
final class DriverSecrets {
  private final String driver;
  private final boolean usesVolumeSecrets;
  private final Optional<SecretName> listSecret;
  private final Secrets secrets;

  @GuardedBy("this")
  private final Map<String, String> handleByVolume = new HashMap<>();

  @GuardedBy("this")
  private final Table<String, String, SecretName> byHandleAndVolume = HashBasedTable.create();

  DriverSecrets(Settings settings, boolean usesVolumeSecrets, Optional<SecretName> listSecret) {
    this.usesVolumeSecrets = usesVolumeSecrets;
    this.listSecret = listSecret;
    driver = settings.driver();
    secrets = new Secrets(settings.api(), Ticker.systemTicker(), settings.log()::warnThrottled);
  }

  synchronized void observe(PersistentVolume volume, JsonNode json) {
    forget(volume.name());
    if (usesVolumeSecrets && volume.isBound() && volume.driver().equals(driver)) {
      SecretName.ofVolume(json)
          .ifPresent(
              secret -> {
                handleByVolume.put(volume.name(), volume.volumeHandle());
                byHandleAndVolume.put(volume.volumeHandle(), volume.name(), secret);
              });
    }
  }

  synchronized void forget(String volumeName) {
    byHandleAndVolume.remove(handleByVolume.remove(volumeName), volumeName);
  }

  private synchronized Optional<SecretName> of(String handle) {
    return byHandleAndVolume.row(handle).values().stream().findFirst();
  }

  /** Leaves the secrets that the user has set on the poller, unless an option replaces them. */
  HealthPoller addTo(HealthPoller plain) {
    HealthPoller poller =
        listSecret
            .map(name -> plain.withListSecrets(() -> secrets.get(name, "lists")))
            .orElse(plain);
    return usesVolumeSecrets ? poller.withSecrets(this::secretOf) : poller;
  }

  private Map<String, String> secretOf(String handle) {
    return of(handle).map(name -> secrets.get(name, "volume " + handle)).orElse(Map.of());
  }
}
