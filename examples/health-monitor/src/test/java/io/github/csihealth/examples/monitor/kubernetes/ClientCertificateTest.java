package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.examples.monitor.kubernetes.KubeconfigFixture.assertRequestSucceeds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.runtime.ApiException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Base64;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Authentication with a client certificate, from the kubeconfig or from its plugin. */
@Timeout(600)
class ClientCertificateTest {

  @TempDir private Path folder;
  @AutoClose private KubeconfigFixture fixture;

  @BeforeEach
  void createFixture() {
    fixture = new KubeconfigFixture(folder);
  }

  /** cert-manager and openssl write PKCS #8 keys, whose PEM header does not name the algorithm. */
  @ParameterizedTest
  @CsvSource({
    // algorithm, is embedded
    "EC,          false",
    "RSA,         true"
  })
  @Tag("slow")
  void aCertificateMayProveTheUser(String algorithm, boolean isEmbedded) throws Exception {
    KeyStore store = newKey(algorithm);
    String certificate = TestKeys.certificatePem(store);
    String key = TestKeys.privateKeyPem(store);
    Files.writeString(folder.resolve("crt"), certificate);
    Files.writeString(folder.resolve("key"), key);
    String url = fixture.serve(tlsServer(store));
    String user =
        isEmbedded
            ? "{client-certificate-data: %s, client-key-data: %s}"
                .formatted(base64(certificate), base64(key))
            : "{client-certificate: crt, client-key: key}";
    assertRequestSucceeds(
        fixture.write("{server: '%s', certificate-authority: crt}".formatted(url), user));
    assertRequestSucceeds(
        fixture.write("{server: '%s', insecure-skip-tls-verify: true}".formatted(url), user));
    Path untrusted = fixture.write("{server: '%s'}".formatted(url), user);
    assertThatThrownBy(() -> assertRequestSucceeds(untrusted))
        .hasStackTraceContaining("certification path");
    Path misnamed =
        fixture.write(
            "{server: '%s', certificate-authority: crt}"
                .formatted(url.replace("127.0.0.1", "localhost")),
            user);
    assertThatThrownBy(() -> assertRequestSucceeds(misnamed))
        .hasStackTraceContaining("localhost not verified")
        .matches(error -> !ApiException.of(error).isRetryable(), "is not retried");
  }

  @Test
  @Tag("slow")
  void aPluginCertificateIsReplacedAfter401() throws Exception {
    KeyStore first = newKey("RSA");
    KeyStore second = newKey("EC");
    String url = fixture.serve(tlsServer(first, second));
    fixture.setPluginStatus(certificateStatus(first));
    String cluster = "{server: '%s', insecure-skip-tls-verify: true}".formatted(url);
    try (var connection = ApiConnection.open(fixture.write(cluster, fixture.pluginUser()))) {
      assertRequestSucceeds(connection);
      fixture.setPluginStatus(certificateStatus(second));
      fixture.reject(exchange -> !clientKeyAlgorithm(exchange).equals("EC"));
      assertRequestSucceeds(connection);
      assertThat(fixture.lastHeader("Authorization")).isEmpty();
    }
  }

  /** This runs the whole command, so that it also covers the native binary. */
  @ParameterizedTest
  @CsvSource({
    // algorithm, credentials in the kubeconfig, Authorization header
    "EC, 'token: abc', Bearer abc",
    "RSA, 'tokenFile: token', Bearer def",
    "EC, 'username: u, password: p, extensions: [{name: e, extension: {a: 1}}]', Basic dTpw"
  })
  @Tag("slow")
  void statusSendsItsCertificateAndCredentials(String algorithm, String login, String header)
      throws Exception {
    KeyStore store = newKey(algorithm);
    Files.writeString(folder.resolve("crt"), TestKeys.certificatePem(store));
    Files.writeString(folder.resolve("key"), TestKeys.privateKeyPem(store));
    Files.writeString(folder.resolve("token"), "def");
    Path file =
        fixture.write(
            "{server: '%s', certificate-authority: crt}".formatted(fixture.serve(tlsServer(store))),
            "{client-certificate: crt, client-key: key, %s}".formatted(login));

    // The fixture is no API server, so this error shows that the request got through.
    assertThat(Program.run("status", "--kubeconfig=" + file).err()).contains("not a list");
    assertThat(fixture.lastHeader("Authorization")).containsExactly(header);
  }

  private static Map<String, String> certificateStatus(KeyStore store) throws Exception {
    return Map.of(
        "clientCertificateData",
        TestKeys.certificatePem(store),
        "clientKeyData",
        TestKeys.privateKeyPem(store));
  }

  private static String clientKeyAlgorithm(HttpExchange exchange) {
    try {
      var session = ((HttpsExchange) exchange).getSSLSession();
      return session.getPeerCertificates()[0].getPublicKey().getAlgorithm();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private KeyStore newKey(String algorithm) throws Exception {
    return TestKeys.selfSigned(algorithm, folder.resolve(algorithm + ".p12"));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /** A TLS server that uses the first key, and requires one of these client certificates. */
  private static HttpsServer tlsServer(KeyStore store, KeyStore... others) throws Exception {
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, TestKeys.PASSWORD.toCharArray());
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    trusted.setCertificateEntry("key", store.getCertificate("key"));
    for (KeyStore other : others) {
      trusted.setCertificateEntry("other" + trusted.size(), other.getCertificate("key"));
    }
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    HttpsServer server = HttpsServer.create(KubeconfigFixture.ANY_PORT, 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(context) {
          @Override
          public void configure(HttpsParameters parameters) {
            SSLParameters needed = context.getDefaultSSLParameters();
            needed.setNeedClientAuth(true);
            parameters.setSSLParameters(needed);
          }
        });
    return server;
  }
}
