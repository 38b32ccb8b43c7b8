package io.github.csihealth.examples.monitor.kubernetes;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.internal.SSLUtils;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.concurrent.Callable;
import javax.net.ssl.X509TrustManager;

/**
 * Reads the CA again when a server's certificate is untrusted, because it may have been rotated.
 */
final class RotatingTrustManager implements X509TrustManager {
  /** Returns a config with the current CA certificate. */
  private final Callable<Config> reloadCa;

  /** The manager of the latest CA. The thread of any TLS handshake may replace it. */
  private volatile X509TrustManager trusted;

  RotatingTrustManager(X509TrustManager first, Callable<Config> reloadCa) {
    this.trusted = first;
    this.reloadCa = reloadCa;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    try {
      trusted.checkServerTrusted(chain, authType);
    } catch (CertificateException untrusted) {
      X509TrustManager reloaded;
      try {
        reloaded = (X509TrustManager) SSLUtils.trustManagers(reloadCa.call())[0];
      } catch (Exception e) {
        throw untrusted; // The file may be half written. The next connection tries again.
      }
      reloaded.checkServerTrusted(chain, authType);
      trusted = reloaded;
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    trusted.checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return trusted.getAcceptedIssuers();
  }
}
