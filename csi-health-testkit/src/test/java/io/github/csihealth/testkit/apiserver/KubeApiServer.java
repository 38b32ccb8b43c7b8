package io.github.csihealth.testkit.apiserver;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import io.github.csihealth.model.KubernetesVersion;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A real kube-apiserver with its etcd, on loopback and in a temporary folder. The environment
 * variable KUBEBUILDER_ASSETS names the folder of the programs.
 */
public final class KubeApiServer implements AutoCloseable {
  public static final String ASSETS = "KUBEBUILDER_ASSETS";

  /** Whoever sends this bearer token may do everything. */
  private static final String TOKEN = "administrator-token";

  /** The node whose kubelet has a token. */
  public static final String NODE = "node-1";

  private static final String NODE_TOKEN = "node-token";

  private static final long START_SECONDS = 90;
  private static final long STOP_SECONDS = 15;

  private static final String AUDIT_POLICY =
      """
      apiVersion: audit.k8s.io/v1
      kind: Policy
      omitStages: [RequestReceived]
      rules:
        - level: Metadata
          userGroups: ["system:serviceaccounts"]
      """;

  private final Path folder = Files.createTempDirectory("csi-health-apiserver-");
  private final Socket port = new Socket();
  private final List<Process> processes = new ArrayList<>();
  private final Thread shutdownHook = new Thread(this::stopProcessesAndDeleteFolder);

  private Process apiServer;

  /** Starts etcd, but not yet the API server: call {@link #start} or {@link #startOldest}. */
  public KubeApiServer() throws Exception {
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    // Bound but not listening, the socket keeps the port free for the server, which shares it.
    port.setOption(StandardSocketOptions.SO_REUSEPORT, true);
    port.bind(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0));
    Files.writeString(
        folder.resolve("tokens.csv"),
        """
        %s,admin,admin,system:masters
        %s,system:node:%s,node,system:nodes
        """
            .formatted(TOKEN, NODE_TOKEN, NODE));
    Files.writeString(folder.resolve("audit-policy.yaml"), AUDIT_POLICY);
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair keys = generator.generateKeyPair();
    writePem("sa.key", "PRIVATE KEY", keys.getPrivate().getEncoded());
    writePem("sa.pub", "PUBLIC KEY", keys.getPublic().getEncoded());
    launch(
        "etcd",
        "--data-dir=" + folder.resolve("etcd"),
        "--listen-client-urls=unix://" + folder.resolve("etcd.sock"),
        "--advertise-client-urls=http://127.0.0.1:0",
        "--listen-peer-urls=http://127.0.0.1:0",
        "--unsafe-no-fsync",
        "--log-level=warn");
  }

  private void writePem(String file, String type, byte[] der) throws IOException {
    String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    Files.writeString(
        folder.resolve(file),
        "-----BEGIN " + type + "-----\n" + text + "\n-----END " + type + "-----\n");
  }

  private Process launch(String program, String... flags) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getenv(ASSETS), program).toString());
    command.addAll(List.of(flags));
    var builder = new ProcessBuilder(command);
    builder.environment().put("GOGC", "400"); // Trades memory for a quarter of the CPU time.
    Process process =
        builder
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve(program + ".log").toFile())
            .start();
    processes.add(process);
    return process;
  }

  /** The version of the API server that {@link #start} runs. */
  public static KubernetesVersion version() {
    return versionOf(Path.of(System.getenv(ASSETS), "kube-apiserver")).orElseThrow();
  }

  /** The version of a kube-apiserver; empty unless its health API is one that the model knows. */
  public static Optional<KubernetesVersion> versionOf(Path program) {
    try (var output = new ProcessBuilder(program.toString(), "--version").start().inputReader()) {
      String name = "V1_" + output.readLine().split("\\.")[1];
      return Stream.of(KubernetesVersion.values())
          .filter(known -> known.name().equals(name))
          .findFirst();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public String url() {
    return "https://127.0.0.1:" + port.getLocalPort();
  }

  /** Returns a client that has all permissions, and no timeout. */
  public Rest admin() throws IOException {
    return new Rest(client(), url(), TOKEN);
  }

  /** A kubeconfig with which everything is allowed. */
  public String kubeconfig() {
    return kubeconfig(url(), TOKEN);
  }

  /** A kubeconfig for the kubelet of {@link #NODE}, which has the rights of its node only. */
  public String kubeconfigOfNode() {
    return kubeconfig(url(), NODE_TOKEN);
  }

  /** A kubeconfig for the API server at this URL. */
  public static String kubeconfig(String url, String token) {
    return """
    apiVersion: v1
    kind: Config
    clusters: [{name: test, cluster: {server: "%s", insecure-skip-tls-verify: true}}]
    users: [{name: test, user: {token: "%s"}}]
    contexts: [{name: test, context: {cluster: test, user: test}}]
    current-context: test
    """
        .formatted(url, token);
  }

  /**
   * Starts the API server with this value of the gate CSIVolumeHealth, and waits until it is ready.
   */
  public Rest start(boolean volumeHealth) throws Exception {
    return start("kube-apiserver", "CSIVolumeHealth=" + volumeHealth);
  }

  /**
   * Starts the oldest API server that is supported, which does not know the health of volumes. To
   * upgrade it, {@link #kill} it and {@link #start} the newest: what it stored stays.
   */
  public Rest startOldest() throws Exception {
    return start("kube-apiserver-oldest", /* featureGates= */ "");
  }

  /**
   * Starts the API server, and a kube-controller-manager for StatefulSets, their PVCs and budgets.
   */
  Rest startWithControllers() throws Exception {
    Rest rest =
        start("kube-apiserver", "CSIVolumeHealth=true", /* disabledAdmission= */ "ServiceAccount");
    launch(
        "kube-controller-manager",
        "--kubeconfig=" + Files.writeString(folder.resolve("kubeconfig"), kubeconfig()),
        "--secure-port=0",
        "--leader-elect=false",
        "--pvclaimbinder-sync-period=1s",
        "--controllers=statefulset,garbagecollector,disruption,persistentvolume-binder,pvc-protection,pv-protection");
    return rest;
  }

  private Rest start(String program, String featureGates) throws Exception {
    // These admission plugins need controllers, or add finalizers that only those remove.
    return start(program, featureGates, "ServiceAccount,StorageObjectInUseProtection");
  }

  private Rest start(String program, String featureGates, String disabledAdmission)
      throws Exception {
    apiServer =
        launch(
            program,
            "--etcd-servers=unix://" + folder.resolve("etcd.sock"),
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--secure-port=" + port.getLocalPort(),
            "--permit-port-sharing=true",
            "--endpoint-reconciler-type=none",
            "--cert-dir=" + folder.resolve("certs"),
            "--service-account-issuer=https://kubernetes.default.svc",
            "--service-account-signing-key-file=" + folder.resolve("sa.key"),
            "--service-account-key-file=" + folder.resolve("sa.pub"),
            "--service-cluster-ip-range=10.0.0.0/24",
            "--token-auth-file=" + folder.resolve("tokens.csv"),
            "--authorization-mode=Node,RBAC",
            "--enable-admission-plugins=NodeRestriction",
            "--allow-privileged=true",
            "--audit-policy-file=" + folder.resolve("audit-policy.yaml"),
            "--audit-log-path=" + folder.resolve("audit.log"),
            "--disable-admission-plugins=" + disabledAdmission,
            "--feature-gates=" + featureGates);
    return awaitReady(program);
  }

  private Rest awaitReady(String program) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS);
    Rest rest = null;
    while (apiServer.isAlive() && System.nanoTime() < deadline) {
      try {
        rest = rest == null ? admin() : rest;
        if (rest.trySend("GET", "/readyz", "", "").code() == 200) {
          return rest;
        }
      } catch (IOException e) {
        rest = null; // It is not listening yet, or still writes its certificate.
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
    throw new IllegalStateException(
        program + " did not start:\n" + Files.readString(folder.resolve(program + ".log")));
  }

  /** The requests of service accounts so far, as audit events. */
  public List<JsonNode> audit() throws IOException {
    try (Stream<String> lines = Files.lines(folder.resolve("audit.log"))) {
      return lines.map(Rest::json).toList();
    }
  }

  /** A client that trusts the running server. */
  public HttpClient client() throws IOException {
    try (InputStream certificate = Files.newInputStream(folder.resolve("certs/apiserver.crt"))) {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      int number = 0;
      for (var each : CertificateFactory.getInstance("X.509").generateCertificates(certificate)) {
        trusted.setCertificateEntry("certificate-" + number++, each);
      }
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return HttpClient.newBuilder().sslContext(context).build();
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot read the certificate", e);
    }
  }

  /** The certificates that a client must trust, as PEM. */
  public byte[] authority() throws IOException {
    return Files.readAllBytes(folder.resolve("certs/apiserver.crt"));
  }

  /** Restarts the API server, which creates a new CA and certificate. */
  public void restartWithNewAuthority() throws Exception {
    kill();
    Files.delete(folder.resolve("certs/apiserver.crt"));
    Files.delete(folder.resolve("certs/apiserver.key"));
    start(/* volumeHealth= */ true);
  }

  /** Ends the API server at once, with all that it was doing. What it stored stays. */
  public void kill() {
    processes.remove(apiServer);
    apiServer.destroyForcibly().onExit().join();
  }

  @Override
  public void close() throws IOException {
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
    stopProcessesAndDeleteFolder();
    port.close();
  }

  private void stopProcessesAndDeleteFolder() {
    Lists.reverse(processes).forEach(KubeApiServer::terminate);
    try (Stream<Path> files = Files.walk(folder)) {
      files.sorted(Comparator.reverseOrder()).forEach(KubeApiServer::delete);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void delete(Path file) {
    try {
      Files.delete(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Asks the process to exit, and kills it if that takes too long. */
  private static void terminate(Process process) {
    process.destroy();
    process
        .onExit()
        .completeOnTimeout(process, STOP_SECONDS, TimeUnit.SECONDS)
        .thenAccept(Process::destroyForcibly)
        .join();
  }
}
