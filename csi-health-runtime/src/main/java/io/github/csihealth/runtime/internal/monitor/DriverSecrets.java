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

/**
 * Chooses the Secret for each call to the driver. The thread that watches PersistentVolumes (PVs)
 * records their Secret references, and the polling thread looks them up.
 */
final class DriverSecrets {
  private final String driver;
  private final boolean usesVolumeSecrets;
  private final Optional<SecretName> listSecret;
  private final Secrets secrets;

  @GuardedBy("this")
  private final Map<String, String> handleByPvName = new HashMap<>();

  /** The PV's name is part of the key, because several PVs can share a volume handle. */
  @GuardedBy("this")
  private final Table<String, String, SecretName> secretByHandleAndPvName = HashBasedTable.create();

  DriverSecrets(Settings settings, boolean usesVolumeSecrets, Optional<SecretName> listSecret) {
    this.usesVolumeSecrets = usesVolumeSecrets;
    this.listSecret = listSecret;
    driver = settings.driver();
    secrets = new Secrets(settings.api(), Ticker.systemTicker(), settings.log()::warnThrottled);
  }

  synchronized void observe(PersistentVolume volume, JsonNode json) {
    forget(volume.name());
    if (usesVolumeSecrets && volume.isBound() && volume.driver().equals(driver)) {
      Optional<SecretName> secret = SecretName.ofVolume(json);
      if (secret.isPresent()) {
        handleByPvName.put(volume.name(), volume.volumeHandle());
        secretByHandleAndPvName.put(volume.volumeHandle(), volume.name(), secret.get());
      }
    }
  }

  synchronized void forget(String pvName) {
    String handle = handleByPvName.remove(pvName);
    if (handle != null) {
      secretByHandleAndPvName.remove(handle, pvName);
    }
  }

  private synchronized Optional<SecretName> secretNameOf(String handle) {
    return secretByHandleAndPvName.row(handle).values().stream().findFirst();
  }

  /**
   * Returns a poller that sends the list Secret and the volumes' Secrets, if those options are set.
   * Each option replaces the secrets that the user has set on the poller for that kind of call.
   */
  HealthPoller addTo(HealthPoller plain) {
    HealthPoller poller =
        listSecret
            .map(name -> plain.withListSecrets(() -> secrets.get(name, /* neededFor= */ "lists")))
            .orElse(plain);
    return usesVolumeSecrets ? poller.withSecrets(this::secretContentOf) : poller;
  }

  private Map<String, String> secretContentOf(String handle) {
    return secretNameOf(handle).map(name -> secrets.get(name, "volume " + handle)).orElse(Map.of());
  }
}
