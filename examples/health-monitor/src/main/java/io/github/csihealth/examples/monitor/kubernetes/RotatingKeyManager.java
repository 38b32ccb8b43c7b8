package io.github.csihealth.examples.monitor.kubernetes;

import io.fabric8.kubernetes.client.internal.SSLUtils;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Collections;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;

/** Presents the latest client certificate of a credential plugin on each new connection. */
final class RotatingKeyManager extends X509ExtendedKeyManager {

  /**
   * The password of the key and of its key store. It is no secret, because the store exists only in
   * memory.
   */
  private static final String KEYSTORE_PASSWORD = "changeit";

  /**
   * The manager of the latest certificate. The thread that refreshes the credentials replaces it,
   * and TLS handshakes read it.
   */
  private volatile X509ExtendedKeyManager current;

  private RotatingKeyManager(X509ExtendedKeyManager first) {
    current = first;
  }

  /** Creates a TLS context that picks up each new certificate of the credentials. */
  static SSLContext sslContext(TrustManager trust, Credentials credentials) {
    var keys = new RotatingKeyManager(load(credentials.getOrRefresh()));
    SSLContext context = SSLUtils.sslContext(new KeyManager[] {keys}, new TrustManager[] {trust});
    credentials.onNewCertificate(value -> {
      keys.current = load(value);
      invalidate(context.getClientSessionContext());
    });
    return context;
  }

  /** Invalidates all TLS sessions, because a resumed session would keep the old certificate. */
  private static void invalidate(SSLSessionContext sessions) {
    for (byte[] id : Collections.list(sessions.getIds())) {
      SSLSession session = sessions.getSession(id);
      if (session != null) {
        session.invalidate();
      }
    }
  }

  private static X509ExtendedKeyManager load(Credentials.Value value) {
    try {
      return load(value, "RSA");
    } catch (RuntimeException e) {
      return load(value, "EC"); // fabric8 does not detect the algorithm of a PKCS #8 key.
    }
  }

  private static X509ExtendedKeyManager load(Credentials.Value value, String algorithm) {
    try {
      KeyManager[] managers =
          SSLUtils.keyManagers(
              value.certificate(),
              /* certFile= */ null,
              value.key(),
              /* keyFile= */ null,
              algorithm,
              /* passphrase= */ KEYSTORE_PASSWORD,
              /* keyStoreFile= */ null,
              /* keyStorePassphrase= */ KEYSTORE_PASSWORD);
      return (X509ExtendedKeyManager) managers[0];
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(e);
    }
  }

  @Override
  public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
    return current.chooseEngineClientAlias(types, issuers, engine);
  }

  @Override
  public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
    return current.chooseClientAlias(types, issuers, socket);
  }

  @Override
  public String[] getClientAliases(String type, Principal[] issuers) {
    return current.getClientAliases(type, issuers);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return current.getCertificateChain(alias);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return current.getPrivateKey(alias);
  }

  @Override
  public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
    throw new UnsupportedOperationException();
  }

  @Override
  public String[] getServerAliases(String type, Principal[] issuers) {
    throw new UnsupportedOperationException();
  }
}
