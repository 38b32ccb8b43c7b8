package io.github.csihealth.examples.monitor.kubernetes;

import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.Status;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.http.Interceptor.RequestTags;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientImpl;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.github.csihealth.examples.monitor.kubernetes.ConnectionFlags.RequestTimeout;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.ExitException.Code;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.OkHttp;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.ObjectMapper;

/** The connection to the API server, and what can be wrong with it. */
public final class Cluster {

  public static final String SIDECAR_RBAC = "deploy/sidecar/rbac.yaml";

  private static final Duration UNTIL_STREAM_BEGINS = Duration.ofSeconds(30);

  private Cluster() {}

  /**
   * A client of the API server that a kubeconfig names. Nothing is sent yet.
   *
   * @param kubeconfig null for the cluster that the environment names
   */
  public static KubernetesClient client(@Nullable Path kubeconfig) throws ExitException {
    var flags = new ConnectionFlags();
    flags.isPersonal = false;
    return client(kubeconfig, flags);
  }

  /** The same, with kubectl's connection flags applied. */
  public static KubernetesClient client(@Nullable Path kubeconfig, ConnectionFlags flags)
      throws ExitException {
    if (kubeconfig != null && !Files.isReadable(kubeconfig)) {
      throw new ExitException(
          Code.USAGE, "--kubeconfig %s does not exist or cannot be read".formatted(kubeconfig));
    }
    List<Path> files =
        kubeconfig != null
            ? List.of(kubeconfig)
            : Config.getKubeconfigFilenames().stream()
                .map(Path::of)
                .filter(Cluster::isFilled)
                .toList();
    if (files.isEmpty() && flags.selectsFromKubeconfig()) {
      throw new ExitException(
          Code.USAGE,
          "--context, --cluster and --user require a kubeconfig: set --kubeconfig or KUBECONFIG");
    }
    try {
      var source = files.isEmpty() ? null : new Kubeconfig(files, flags);
      Config config = source == null ? Config.autoConfigure(null) : source.connection();
      if (kubeconfig == null) {
        Config.configFromSysPropsOrEnvVars(config); // Such as KUBERNETES_MASTER.
      }
      flags.impersonate(config);
      flags.timeout().ifPresent(timeout -> config.setRequestTimeout((int) timeout.toMillis()));
      config.setHttpProxy(null); // HttpProxy replaces fabric8's selection.
      config.setHttpsProxy(null);
      Optional<HttpProxy> proxy =
          HttpProxy.select(
              URI.create(config.getMasterUrl()),
              source == null ? "" : source.proxyUrl(),
              System.getenv());
      return client(config, proxy, flags.timeout());
    } catch (RuntimeException e) {
      // Its message may quote credentials.
      throw new ExitException(
          Code.USAGE,
          kubeconfig == null
              ? "the kubeconfig or the service account cannot be used"
              : "--kubeconfig %s cannot be used: is it a kubeconfig, and its certificate valid?"
                  .formatted(kubeconfig));
    }
  }

  private static boolean isFilled(Path file) {
    return Files.isRegularFile(file) && file.toFile().length() > 0;
  }

  public static KubernetesClient client(Config config) {
    return client(config, Optional.empty(), Optional.empty());
  }

  private static KubernetesClient client(
      Config config, Optional<HttpProxy> proxy, Optional<Duration> timeout) {
    config.setRequestRetryBackoffLimit(0); // What fails is tried again with newer content.
    // A connection keeps its client certificate, and one of HTTP/2 is never idle to be replaced.
    config.setHttp2Disable(
        config.isHttp2Disable() || Credentials.withCertificate(config).isPresent());
    var builder =
        new KubernetesClientBuilder()
            .withConfig(config)
            .withKubernetesSerialization(serialization())
            .withHttpClientFactory(new Connections(config, proxy))
            .withHttpClientBuilderConsumer(
                http -> {
                  Authentication.removeFrom(http, config);
                  proxy.ifPresent(selected -> selected.applyTo(http));
                  timeout.ifPresent(value -> http.tag(new RequestTimeout(value)));
                });
    if (config.getClientKeyAlgo() != null) {
      return builder.build();
    }
    try {
      return builder.build();
    } catch (RuntimeException e) {
      config.setClientKeyAlgo("EC"); // A key of PKCS #8 does not say what it is, and RSA is tried.
      return builder.build();
    }
  }

  /** Calls the client's OkHttp directly, which takes far less CPU than going through fabric8. */
  public static KubernetesApi api(KubernetesClient client) {
    return OkHttp.api(
        ((OkHttpClientImpl) client.getHttpClient()).getOkHttpClient(),
        client.getMasterUrl().toString(),
        Duration.ofMillis(client.getConfiguration().getRequestTimeout()),
        tag(client, RequestTimeout.class).map(RequestTimeout::value).orElse(UNTIL_STREAM_BEGINS));
  }

  /** The value of this type that the client's HTTP client was tagged with. */
  static <T> Optional<T> tag(KubernetesClient client, Class<T> type) {
    return client.getHttpClient() instanceof RequestTags tags
        ? Optional.ofNullable(tags.getTag(type))
        : Optional.empty();
  }

  /** A failed request as the end of the program. */
  public static ExitException failure(KubernetesClient client, ApiException error) {
    return failure(client, error, SIDECAR_RBAC);
  }

  /** The same for a program whose RBAC is in this file or folder. */
  public static ExitException failure(KubernetesClient client, ApiException error, String rbac) {
    if (error.getCause() instanceof IllegalArgumentException) {
      return new ExitException(
          Code.USAGE,
          "the credentials for " + client.getMasterUrl() + " cannot be sent: check --kubeconfig");
    }
    String hint =
        switch (error.isUnauthenticated() ? 401 : error.status()) {
          case 403 -> "see " + rbac;
          case 407 -> "check the user and password in the proxy URL";
          default -> "check --kubeconfig";
        };
    return failureWithHint(client, error, hint);
  }

  /** A failed list whose label selector came from this flag. */
  public static ExitException selectorFailure(
      KubernetesClient client, ApiException error, String flag) {
    return error.status() == 400
        ? failureWithHint(client, error, "check " + flag)
        : failure(client, error);
  }

  private static ExitException failureWithHint(
      KubernetesClient client, ApiException error, String hint) {
    Code code =
        switch (error.status()) {
          case 400 -> Code.USAGE;
          case 401, 403 -> Code.NO_PERMISSION;
          default -> Code.NO_API_SERVER;
        };
    String route = tag(client, HttpProxy.class).map(proxy -> " through proxy " + proxy).orElse("");
    return new ExitException(
        code,
        "the API server at %s cannot be used%s (%s): %s"
            .formatted(client.getMasterUrl(), route, error.getMessage(), hint),
        error);
  }

  /**
   * By default, fabric8 loads the classes of all 600 kinds. Those of typed requests register
   * themselves.
   */
  private static KubernetesSerialization serialization() {
    var json = new KubernetesSerialization(new ObjectMapper(), false);
    json.registerKubernetesResource(Status.class);
    return json;
  }

  /** The namespace for Leases: that of a flag, of the pod, or of the kubeconfig. */
  public static String namespace(KubernetesClient client, @Nullable String flag) {
    return Stream.of(flag, System.getenv("POD_NAMESPACE"), client.getNamespace())
        .filter(name -> !Strings.isNullOrEmpty(name))
        .findFirst()
        .orElse("default");
  }
}
