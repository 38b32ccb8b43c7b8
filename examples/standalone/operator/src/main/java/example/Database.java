package example;

import io.fabric8.generator.annotation.Required;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Version;
import java.util.List;

/** A database on one local volume. If it starts on an empty volume, it restores its last backup. */
@Group("example.com")
@Version("v1")
public class Database extends CustomResource<Database.Spec, Database.Status> implements Namespaced {

  /**
   * The desired state of a database.
   *
   * @param replaceAfterSeconds how long the volume may be inaccessible before it is replaced; null
   *     for five minutes
   * @param standby another Database of the namespace, to which clients fail over; null for none
   */
  public record Spec(@Required String image, Long replaceAfterSeconds, String standby) {}

  public record Status(List<Condition> conditions) {}

  @Override
  protected Status initStatus() {
    return new Status(List.of());
  }
}
