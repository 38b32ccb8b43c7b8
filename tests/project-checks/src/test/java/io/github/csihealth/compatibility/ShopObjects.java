package io.github.csihealth.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.time.Instant;

/** The PVC shop/orders and its PV, which the stored formats are about. */
public final class ShopObjects {
  public static final String DRIVER = "disk.csi.example.com";

  /** When a release stored the fixtures. */
  public static final Instant STORED_AT = Instant.parse("2026-01-02T03:04:05Z");

  private static final String CLAIM =
      """
      {"kind": "PersistentVolumeClaim",
       "metadata": {"namespace": "shop", "name": "orders", "uid": "%s", "resourceVersion": "%s",
         "finalizers": ["kubernetes.io/pvc-protection"],
         "annotations": {"pv.kubernetes.io/bind-completed": "yes",
           "pv.kubernetes.io/bound-by-controller": "yes",
           "volume.kubernetes.io/storage-provisioner": "disk.csi.example.com"}},
       "spec": {"volumeName": "pv-1"}, "status": {"phase": "Bound"}}
      """;

  private static final String VOLUME =
      """
      {"kind": "PersistentVolume",
       "metadata": {"name": "pv-1", "finalizers": ["kubernetes.io/pv-protection"],
         "annotations": {"pv.kubernetes.io/provisioned-by": "disk.csi.example.com"}},
       "spec": {"csi": {"driver": "disk.csi.example.com", "volumeHandle": "vol-1"},
                "claimRef": {"namespace": "shop", "name": "orders", "uid": "%s"}},
       "status": {"phase": "Bound"}}
      """;

  private ShopObjects() {}

  public static String claim(String uid, String resourceVersion) {
    return CLAIM.formatted(uid, resourceVersion);
  }

  /** The PVC with the UID uid-1, which is inaccessible. */
  public static String failedClaim(String resourceVersion, Instant since) {
    String failure =
        """
        "phase": "Bound", "healthStatus": {"lastTransitionTime": "%s",
          "healthConditions": [{"status": "Inaccessible", "reason": "PathLost"}]}
        """;
    return claim("uid-1", resourceVersion)
        .replace("\"phase\": \"Bound\"", failure.formatted(since));
  }

  public static String volume(String claimUid) {
    return VOLUME.formatted(claimUid);
  }

  /** Turns the PVC into shop/media, or the PV into that of shop/media. */
  public static String ofOtherVolume(String object) {
    return object.replace("orders", "media").replace("pv-1", "pv-2").replace("vol-1", "vol-2");
  }

  public static JsonNode json(String text) {
    try {
      return new JsonMapper().readTree(text);
    } catch (IOException e) {
      throw new AssertionError(text, e);
    }
  }
}
