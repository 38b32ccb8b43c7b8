package example;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;

/** Builds the Kubernetes objects of a database. The pod and the Service have its name. */
final class Manifests {
  static final String LABEL = "example.com/database";

  private Manifests() {}

  static PersistentVolumeClaim claim(Database database) {
    return new PersistentVolumeClaimBuilder()
        .withMetadata(metadata(database, "data-" + database.getMetadata().getName()))
        .withNewSpec()
        .withAccessModes("ReadWriteOnce")
        .withNewResources()
        .addToRequests("storage", new Quantity("1Gi"))
        .endResources()
        .endSpec()
        .build();
  }

  static Pod pod(Database database) {
    String claimName = claim(database).getMetadata().getName();
    var pod =
        new PodBuilder()
            .withMetadata(metadata(database, database.getMetadata().getName()))
            .withNewSpec()
            .addNewContainer()
            .withName("database")
            .withImage(database.getSpec().image())
            .addNewVolumeMount()
            .withName("data")
            .withMountPath("/data")
            .endVolumeMount()
            .endContainer()
            .addNewVolume()
            .withName("data")
            .withNewPersistentVolumeClaim(claimName, /* readOnly= */ false)
            .endVolume()
            .endSpec()
            .build();
    pod.addOwnerReference(database).setController(true);
    return pod;
  }

  /** Builds the Service through which clients reach the database, until it fails over. */
  static Service service(Database database) {
    var service =
        new ServiceBuilder()
            .withMetadata(metadata(database, database.getMetadata().getName()))
            .withNewSpec()
            .addToSelector(LABEL, database.getMetadata().getName())
            .addNewPort().withPort(5432).endPort()
            .endSpec()
            .build();
    service.addOwnerReference(database).setController(true);
    return service;
  }

  /** Builds an Event whose name depends on the message, so a repeated message is stored once. */
  static Event warning(Database database, String reason, String message) {
    var involved = database.getMetadata();
    return new EventBuilder()
        .withNewMetadata()
        .withNamespace(involved.getNamespace())
        .withName("%s.%x".formatted(involved.getName(), Objects.hash(involved.getUid(), message)))
        .endMetadata()
        .withNewInvolvedObject()
        .withApiVersion(database.getApiVersion())
        .withKind(database.getKind())
        .withNamespace(involved.getNamespace())
        .withName(involved.getName())
        .withUid(involved.getUid())
        .endInvolvedObject()
        .withType("Warning")
        .withReason(reason)
        .withMessage(message)
        .withLastTimestamp(Instant.now().truncatedTo(ChronoUnit.SECONDS).toString())
        .build();
  }

  private static ObjectMeta metadata(Database database, String name) {
    return new ObjectMetaBuilder()
        .withNamespace(database.getMetadata().getNamespace())
        .withName(name)
        .addToLabels(LABEL, database.getMetadata().getName())
        .build();
  }
}
