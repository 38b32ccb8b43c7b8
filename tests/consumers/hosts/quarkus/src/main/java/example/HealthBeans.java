package example;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementPolicy;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.MonitorException;
import io.quarkus.runtime.Quarkus;
import io.quarkus.runtime.ShutdownEvent;
import io.quarkus.runtime.StartupEvent;
import jakarta.enterprise.context.ApplicationScoped;
import jakarta.enterprise.event.Observes;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;

@ApplicationScoped
class HealthBeans {
  private HealthMonitor monitor;

  void start(@Observes StartupEvent event, KubernetesClient client) {
    monitor = Storage.monitorBuilder(Fabric8.api(client)).onFailure(HealthBeans::exit).start();
  }

  /** Quarkus would keep running without the monitor. */
  private static void exit(MonitorException failure) {
    Quarkus.asyncExit(1);
  }

  /** Releases the Lease while the client is still open. */
  void stop(@Observes ShutdownEvent event) {
    monitor.close();
  }

  @Produces
  @ApplicationScoped
  HealthWatcher watcher(KubernetesClient client) throws Exception {
    return Storage.watcher(Fabric8.api(client));
  }

  void close(@Disposes HealthWatcher watcher) {
    watcher.close();
  }

  @Produces
  @ApplicationScoped
  VolumeReplacer replacer(HealthWatcher watcher) {
    return VolumeReplacer.on(watcher);
  }

  @Produces
  @ApplicationScoped
  ReplacementPolicy policy() {
    return Storage.POLICY;
  }
}
