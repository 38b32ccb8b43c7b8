package io.github.csihealth.examples.monitor.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Base64;

/** Keys and certificates for TLS. */
final class TestKeys {

  static final String PASSWORD = "changeit";

  private TestKeys() {}

  /** Creates a key store whose entry "key" has a self-signed certificate for 127.0.0.1. */
  static KeyStore selfSigned(String algorithm, Path file) throws Exception {
    var keytool =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
            "-genkeypair",
            "-alias",
            "key",
            "-keyalg",
            algorithm,
            "-dname",
            "CN=test",
            "-ext",
            "san=ip:127.0.0.1",
            "-storepass",
            PASSWORD,
            "-keystore",
            file.toString());
    assertThat(keytool.start().waitFor()).isZero();
    return KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
  }

  static String certificatePem(KeyStore store) throws GeneralSecurityException {
    return pem("CERTIFICATE", store.getCertificate("key").getEncoded());
  }

  static String privateKeyPem(KeyStore store) throws GeneralSecurityException {
    return pem("PRIVATE KEY", store.getKey("key", PASSWORD.toCharArray()).getEncoded());
  }

  static String pem(String type, byte[] content) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(type, Base64.getMimeEncoder().encodeToString(content));
  }
}
