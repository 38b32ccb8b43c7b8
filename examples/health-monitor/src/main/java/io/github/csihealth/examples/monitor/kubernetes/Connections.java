package io.github.csihealth.examples.monitor.kubernetes;

import io.fabric8.kubernetes.client.jdkhttp.JdkHttpClientFactory;
import java.net.http.HttpClient;
import java.util.Arrays;
import java.util.Comparator;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocketFactory;

/**
 * Connections that prefer the cipher ChaCha20, and can use all others. The monitor runs with the
 * first JIT compiler only, which has no machine instructions for AES: that takes four times the
 * CPU.
 */
final class Connections extends JdkHttpClientFactory {

  @Override
  protected void additionalConfig(HttpClient.Builder builder) {
    String[] ciphers = ((SSLSocketFactory) SSLSocketFactory.getDefault()).getDefaultCipherSuites();
    Arrays.sort(ciphers, Comparator.comparing(cipher -> !cipher.contains("CHACHA20")));
    builder.sslParameters(new SSLParameters(ciphers));
    // Handing each step of a request to another thread costs more than the step.
    builder.executor(Runnable::run);
  }
}
