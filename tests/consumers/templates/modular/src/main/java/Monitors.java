package example;

import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.KubernetesApi;
import io.grpc.Channel;

class Monitors {
  static HealthMonitor start(KubernetesApi api, Channel channel) {
    return HealthMonitor.builder(api, "csi.vendor.com").source(CsiSource.of(channel)).start();
  }
}
