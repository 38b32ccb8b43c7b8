package io.github.csihealth.examples.monitor.kubernetes;

import com.google.common.base.Strings;
import io.fabric8.kubernetes.api.model.Status;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.http.Interceptor.RequestTags;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientImpl;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.kubernetes.ConnectionFlags.RequestTimeout;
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

/** Creates clients of the API server, and turns their failures into exit codes and messages. */
public final class ApiConnection {

  public static final String SIDECAR_RBAC = "deploy/sidecar/rbac.yaml";

  private static final Duration UNTIL_STREAM_BEGINS = Duration.ofSeconds(30);

  private ApiConnection() {}

  /**
   * Creates a client of the API server in a kubeconfig. It sends no request yet.
   *
   * @param kubeconfig null to find the cluster from the environment
   */
  public static KubernetesClient client(@Nullable Path kubeconfig) throws ExitException {
    var flags = new ConnectionFlags();
    flags.isPersonal = false;
    return client(kubeconfig, flags);
  }

  /**
   * Creates a client of the API server in a kubeconfig, with kubectl's connection flags applied.
   */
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
                .filter(ApiConnection::isFilled)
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
    config.setRequestRetryBackoffLimit(0); // Callers retry with up-to-date content.
    // A connection keeps its client certificate, and an HTTP/2 connection is never idle, so it
    // would never be replaced.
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
      config.setClientKeyAlgo("EC"); // RSA was tried: a PKCS #8 header names no algorithm.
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

  /** Converts a failed request to an exit code and message. A 403 points to the sidecar's RBAC. */
  public static ExitException failure(KubernetesClient client, ApiException error) {
    return failure(client, error, SIDECAR_RBAC);
  }

  /**
   * Converts a failed request to an exit code and message. A 403 points to the given RBAC file or
   * directory.
   */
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

  /**
   * Converts a failed list request to an exit code and message. A 400 points to the flag that set
   * the label selector.
   */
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
   * Creates a serialization that registers only Status. By default, fabric8 loads the classes of
   * all 600 kinds, which the monitor does not need: it makes no typed requests.
   */
  private static KubernetesSerialization serialization() {
    var json = new KubernetesSerialization(new ObjectMapper(), false);
    json.registerKubernetesResource(Status.class);
    return json;
  }

  /**
   * Returns the namespace for Leases: from the flag, else from the pod, else from the kubeconfig.
   */
  public static String namespace(KubernetesClient client, @Nullable String flag) {
    return Stream.of(flag, System.getenv("POD_NAMESPACE"), client.getNamespace())
        .filter(name -> !Strings.isNullOrEmpty(name))
        .findFirst()
        .orElse("default");
  }
}
