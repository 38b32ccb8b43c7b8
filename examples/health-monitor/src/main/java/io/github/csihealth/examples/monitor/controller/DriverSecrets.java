package io.github.csihealth.examples.monitor.controller;

import com.google.common.base.Ticker;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.examples.monitor.kubernetes.SecretName;
import io.github.csihealth.examples.monitor.kubernetes.Secrets;
import io.github.csihealth.model.PersistentVolume;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Knows which Secret goes with which call to the driver. */
final class DriverSecrets {
  private static final Logger LOG = LoggerFactory.getLogger(DriverSecrets.class);

  private final Secrets secrets;
  private final Optional<SecretName> ofLists;
  private final Map<String, String> handleByVolume = new HashMap<>();
  private final Table<String, String, SecretName> byHandleAndVolume = HashBasedTable.create();

  DriverSecrets(KubernetesClient client, Optional<SecretName> ofLists) {
    this.secrets = new Secrets(client, Ticker.systemTicker(), LOG::warn);
    this.ofLists = ofLists;
  }

  synchronized void set(PersistentVolume volume, Optional<SecretName> secret) {
    forget(volume.name());
    if (secret.isPresent()) {
      handleByVolume.put(volume.name(), volume.volumeHandle());
      byHandleAndVolume.put(volume.volumeHandle(), volume.name(), secret.get());
    }
  }

  synchronized void forget(String volumeName) {
    byHandleAndVolume.remove(handleByVolume.remove(volumeName), volumeName);
  }

  private synchronized Optional<SecretName> of(String handle) {
    return byHandleAndVolume.row(handle).values().stream().findFirst();
  }

  HealthPoller addTo(HealthPoller poller) {
    return poller
        .withSecrets(
            handle ->
                of(handle).map(name -> secrets.get(name, "volume " + handle)).orElse(Map.of()))
        .withListSecrets(() -> ofLists.map(name -> secrets.get(name, "lists")).orElse(Map.of()));
  }
}
