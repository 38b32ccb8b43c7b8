package io.github.csihealth.examples.monitor.kubernetes;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.SecretReference;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.TypeConversionException;

/** The name of a Secret. */
public record SecretName(String namespace, String name) {

  /** The external-provisioner writes these, since a PersistentVolume has no field for them. */
  private static final String PROVISIONER = "volume.kubernetes.io/provisioner-deletion-secret-";

  /** Reads {@code namespace/name}. */
  public static SecretName parse(String text) {
    List<String> parts = Splitter.on('/').splitToList(text);
    if (parts.size() != 2 || parts.contains("")) {
      throw new TypeConversionException("'" + text + "' is not like namespace/name");
    }
    return new SecretName(parts.get(0), parts.get(1));
  }

  /**
   * The Secret that a CSI volume names for calls to its controller. The one to expand it comes
   * first, since that works on the volume in the storage system, as a health call does. The one to
   * publish it may be for nodes only. The one to delete it is an annotation, which only volumes
   * have that were made for a claim.
   */
  public static Optional<SecretName> ofVolume(PersistentVolume volume) {
    var csi = volume.getSpec().getCsi();
    Map<String, String> annotations = volume.getMetadata().getAnnotations();
    return Stream.of(
            of(csi.getControllerExpandSecretRef()),
            of(csi.getControllerPublishSecretRef()),
            of(annotations.get(PROVISIONER + "namespace"), annotations.get(PROVISIONER + "name")))
        .flatMap(Optional::stream)
        .findFirst();
  }

  private static Optional<SecretName> of(@Nullable SecretReference reference) {
    return reference == null ? Optional.empty() : of(reference.getNamespace(), reference.getName());
  }

  private static Optional<SecretName> of(@Nullable String namespace, @Nullable String name) {
    return Strings.isNullOrEmpty(namespace) || Strings.isNullOrEmpty(name)
        ? Optional.empty()
        : Optional.of(new SecretName(namespace, name));
  }

  @Override
  public String toString() {
    return namespace + "/" + name;
  }
}
