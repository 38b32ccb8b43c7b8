package example;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementPolicy;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.KubernetesApi;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/** What a host does with the SDK. Each host with a Kubernetes client has a copy of this class. */
class Storage {
  static final ReplacementPolicy POLICY =
      ReplacementPolicy.after(Duration.ofMinutes(10), Set.of(INACCESSIBLE));

  static HealthMonitor monitor(KubernetesApi api) {
    return monitorBuilder(api).start();
  }

  static HealthMonitor.Builder monitorBuilder(KubernetesApi api) {
    var offline = VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "Offline", ""));
    return HealthMonitor.builder(api, "csi.vendor.com")
        .source(handles -> Map.of("vol-1", offline))
        .leaderElection("storage");
  }

  static HealthWatcher watcher(KubernetesApi api) throws Exception {
    return HealthWatcher.builder(api).trustHeartbeatsIn("storage").start();
  }

  static void awaitFailure(VolumeReplacer replacer, ReplacementPolicy policy) throws Exception {
    while (replacer.reconcile("shop", "data", policy).reason() != Decision.Reason.TOO_EARLY) {
      Thread.sleep(50);
    }
  }

  static void reportAndAwaitFailure(KubernetesApi api) throws Exception {
    try (var monitor = monitor(api);
        var watcher = watcher(api)) {
      awaitFailure(VolumeReplacer.on(watcher), POLICY);
    }
  }
}
