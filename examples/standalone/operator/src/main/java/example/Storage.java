package example;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;

final class Storage {

  private Storage() {}

  /** Is this scheduled pod's storage OK, and since when? An operator would read its caches. */
  static PodStorageHealth of(KubernetesClient api, String ns, String name) {
    var pod = Pod.parse(api.raw("/api/v1/namespaces/" + ns + "/pods/" + name));
    var claims = Claim.parseList(api.raw("/api/v1/namespaces/" + ns + "/persistentvolumeclaims"));
    var volumes = PersistentVolume.parseList(api.raw("/api/v1/persistentvolumes"));
    var node = CsiNode.parse(api.raw("/apis/storage.k8s.io/v1/csinodes/" + pod.nodeName()));
    return PodStorageHealth.of(pod, claims, volumes, node);
  }
}
