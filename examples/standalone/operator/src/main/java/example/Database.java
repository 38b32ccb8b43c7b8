package example;

import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Version;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;

/** A custom resource with health in its status. */
@Group("example.com")
@Version("v1")
public class Database extends CustomResource<Void, Database.Status> implements Namespaced {

  public record Status(
      PodStorageHealth storage,
      VolumeHealthStatus volume,
      StorageHealthStatus backend,
      VolumeHealthReport lastCheck) {}
}
