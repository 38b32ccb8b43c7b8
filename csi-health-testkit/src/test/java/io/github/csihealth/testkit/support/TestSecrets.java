package io.github.csihealth.testkit.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.Base64;

/** Puts Secrets into an API server. */
public final class TestSecrets {

  public static final String NAMESPACE = "storage";

  private TestSecrets() {}

  /**
   * Deletes the PV of a PVC in the namespace shop, and creates it again with this Secret as its
   * {@code controllerExpandSecretRef}. A patch would not do, because {@code spec.csi} is immutable.
   */
  public static void nameSecret(InMemoryApiServer server, String claim, String secret) {
    String volume = server.claim("shop", claim).volumeName();
    String json = server.get("persistentvolumes", "", volume).orElseThrow();
    String reference =
        "\"csi\":{\"controllerExpandSecretRef\":{\"namespace\":\"%s\",\"name\":\"%s\"},"
            .formatted(NAMESPACE, secret);
    server.patch("persistentvolumes", "", volume, "{\"metadata\": {\"finalizers\": null}}");
    server.delete("persistentvolumes", "", volume);
    server.create(json.replace("\"csi\":{", reference));
  }

  /** Creates a Secret with one key. */
  public static void secret(InMemoryApiServer server, String name, String key, String value) {
    server.create(
        "{\"kind\":\"Secret\",\"metadata\":{\"namespace\":\"%s\",\"name\":\"%s\"},\"data\":{\"%s\":\"%s\"}}"
            .formatted(
                NAMESPACE, name, key, Base64.getEncoder().encodeToString(value.getBytes(UTF_8))));
  }
}
