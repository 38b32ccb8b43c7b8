package io.github.csihealth.runtime.internal.client;

/** The paths of the Kubernetes API that several classes request. */
public final class ApiPaths {
  /** The PVCs of all namespaces. */
  public static final String CLAIMS = "/api/v1/persistentvolumeclaims";

  public static final String VOLUMES = "/api/v1/persistentvolumes";

  private ApiPaths() {}

  /** Returns the path of the Leases in a namespace. */
  public static String leases(String namespace) {
    return "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases";
  }
}
