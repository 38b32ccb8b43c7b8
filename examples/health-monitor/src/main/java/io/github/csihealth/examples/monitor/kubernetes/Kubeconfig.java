package io.github.csihealth.examples.monitor.kubernetes;

import static com.google.common.collect.Streams.stream;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CharMatcher;
import com.google.common.collect.Iterables;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads kubeconfig files as kubectl does: the first file that defines a context, cluster or user
 * name wins. fabric8 gets the fields of these three that it supports, and this class handles the
 * rest.
 */
final class Kubeconfig {

  private static final Logger LOG = LoggerFactory.getLogger(Kubeconfig.class);

  /** The fields whose paths may be relative to the directory of their kubeconfig file. */
  private static final List<String> PATHS =
      List.of("certificate-authority", "client-certificate", "client-key", "tokenFile");

  /**
   * The fields in Base64, which may be wrapped over lines. Raw PEM works too, and needs its lines.
   */
  private static final List<String> BASE64 =
      List.of("certificate-authority-data", "client-certificate-data", "client-key-data");

  private final List<Path> files;
  private final ConnectionFlags flags;
  private final Map<Path, Parsed> parsed = new ConcurrentHashMap<>();

  Kubeconfig(List<Path> files, ConnectionFlags flags) {
    this.flags = flags;
    this.files = files;
  }

  /**
   * The connection to the server of the selected context, as its user. The {@code proxy-url} is
   * left to {@link #proxyUrl}.
   *
   * @throws ExitException if something is missing, or is not supported
   * @throws RuntimeException if a file is not a kubeconfig. Its message may quote credentials
   */
  Config connection() throws ExitException {
    ObjectNode context = context();
    ObjectNode cluster = cluster();
    String userName = context.path("user").asText();
    ObjectNode user = user(userName);
    Credentials credentials = null;
    if (user.has("tokenFile") || user.has("token") || usesPlugin(user)) {
      // Bound to the name: after a switch of context, no other user's token may go to this server.
      credentials = new Credentials(() -> credentials(userName, cluster), InstantSource.system());
    } else if (OidcLogin.isUsedBy(user)) {
      Path file = locate("user", userName).file;
      // A service's read-only kubeconfig is left to fabric8, which keeps new tokens in memory.
      if (flags.isPersonal || Files.isWritable(file)) {
        credentials = new Credentials(new OidcLogin(file, userName)::read, InstantSource.system());
        user.remove("auth-provider");
      }
    }

    var minimal = JsonNodeFactory.instance.objectNode().put("current-context", "current");
    add(minimal, "context", context.put("cluster", "current").put("user", "current"));
    add(minimal, "cluster", cluster.deepCopy().without("proxy-url"));
    add(minimal, "user", user.without(List.of("exec", "token")));
    Config config = Config.fromKubeconfig(minimal.toString());

    config.setOauthTokenProvider(credentials);
    config.setImpersonateUsername(user.path("as").textValue());
    config.setImpersonateGroups(
        stream(user.path("as-groups")).map(JsonNode::asText).toArray(String[]::new));
    if (cluster.hasNonNull("tls-server-name")) {
      LOG.warn(
          "the kubeconfig's tls-server-name is ignored: the certificate must be valid for"
              + " the host of {}",
          config.getMasterUrl());
    }
    return config;
  }

  /**
   * Returns the settings with the CA that the kubeconfig now embeds for the same server, if any.
   */
  Config withCurrentAuthority(Config config) throws ExitException {
    JsonNode cluster = cluster();
    String authority = cluster.path("certificate-authority-data").asText();
    CharMatcher slash = CharMatcher.is('/');
    boolean isSameServer =
        slash
            .trimTrailingFrom(cluster.path("server").asText())
            .equals(slash.trimTrailingFrom(config.getMasterUrl()));
    if (authority.isEmpty() || !isSameServer) {
      return config;
    }
    Config current = Config.empty();
    current.setCaCertData(authority);
    return current;
  }

  private static void add(ObjectNode kubeconfig, String kind, ObjectNode value) {
    // fabric8 does not use extensions, but would parse them into classes that a native image lacks.
    JsonNode used = value.deepCopy().without("extensions");
    kubeconfig.withArray(kind + "s").addObject().put("name", "current").set(kind, used);
  }

  /** The {@code proxy-url} of the selected cluster, or empty. */
  String proxyUrl() throws ExitException {
    return cluster().path("proxy-url").asText();
  }

  /** Reads the current credentials of a user, which may run its plugin. */
  Credentials.Value credentials(String userName, JsonNode cluster) throws ExitException {
    ObjectNode user = user(userName);
    if (usesPlugin(user)) {
      var plugin = new CredentialPlugin(user.get("exec"), cluster);
      return Credentials.Value.ofPlugin(
          plugin.run(flags.timeout().orElse(CredentialPlugin.DEFAULT_TIMEOUT)));
    }
    String file = user.path("tokenFile").asText();
    String token = user.path("token").asText();
    return Credentials.Value.ofToken(file.isEmpty() ? token : readToken(Path.of(file), token));
  }

  /**
   * Whether the user authenticates with a plugin. As in kubectl, any other credentials take
   * precedence.
   */
  private static boolean usesPlugin(JsonNode user) {
    return user.has("exec")
        && Stream.of(
                "token", "tokenFile", "username", "client-certificate", "client-certificate-data")
            .allMatch(field -> user.path(field).asText().isEmpty());
  }

  /** Reads a token file. If that fails, the token in the kubeconfig counts, as in kubectl. */
  private static String readToken(Path file, String inlineToken) throws ExitException {
    try {
      String token = Files.readString(file).strip();
      if (!token.isEmpty()) {
        return token;
      }
    } catch (IOException e) {
      // Handled below.
    }
    if (!inlineToken.isEmpty()) {
      return inlineToken;
    }
    throw new ExitException(
        Code.USAGE,
        "the kubeconfig's tokenFile %s is missing, unreadable or empty".formatted(file));
  }

  private ObjectNode cluster() throws ExitException {
    return get("cluster", context().path("cluster").asText());
  }

  private ObjectNode context() throws ExitException {
    ObjectNode context = get("context", flags.context.isEmpty() ? currentContext() : flags.context);
    flags.overrideContext(context);
    return context;
  }

  private String currentContext() throws ExitException {
    for (Path file : files) {
      String current = read(file).path("current-context").asText();
      if (!current.isEmpty()) {
        return current;
      }
    }
    throw wrong("has no current-context: set one with kubectl config use-context");
  }

  /** Rereads a user's entry. An empty name means no credentials. */
  private ObjectNode user(String name) throws ExitException {
    return name.isEmpty() ? JsonNodeFactory.instance.objectNode() : get("user", name);
  }

  private ObjectNode get(String kind, String name) throws ExitException {
    Entry entry = locate(kind, name);
    Path file = entry.file;
    ObjectNode found = entry.value;
    BASE64.stream()
        .filter(found::hasNonNull)
        .filter(field -> !found.get(field).asText().contains("-----BEGIN "))
        .forEach(
            field ->
                found.put(field, CharMatcher.whitespace().removeFrom(found.get(field).asText())));
    // As in Go, an empty string counts as absent.
    Iterables.removeIf(found, value -> "".equals(value.textValue()));
    PATHS.stream()
        .filter(found::hasNonNull)
        .forEach(path -> found.put(path, beside(file, found.get(path).asText())));
    if (found.path("exec").path("command").asText().contains("/")) {
      ObjectNode exec = found.withObject("/exec");
      exec.put("command", beside(file, exec.get("command").asText()));
    }
    return found;
  }

  private record Entry(Path file, ObjectNode value) {}

  private Entry locate(String kind, String name) throws ExitException {
    for (Path file : files) {
      Optional<ObjectNode> found = find(read(file), kind, name);
      if (found.isPresent()) {
        return new Entry(file, found.get().deepCopy());
      }
    }
    throw wrong("has no %s '%s'".formatted(kind, name));
  }

  static Optional<ObjectNode> find(JsonNode kubeconfig, String kind, String name) {
    for (JsonNode each : kubeconfig.path(kind + "s")) {
      if (each.path("name").asText().equals(name) && each.get(kind) instanceof ObjectNode found) {
        return Optional.of(found);
      }
    }
    return Optional.empty();
  }

  private static String beside(Path file, String path) {
    return file.toAbsolutePath().resolveSibling(path).toString();
  }

  /** Rereads a file, and parses it again if it has changed. Do not modify the result. */
  private JsonNode read(Path file) {
    try {
      KubeconfigText text = KubeconfigText.read(file);
      Parsed last = parsed.get(file);
      if (last == null || !last.text.equals(text)) {
        last = new Parsed(text, text.parse());
        parsed.put(file, last);
      }
      return last.tree;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private record Parsed(KubeconfigText text, JsonNode tree) {}

  private ExitException wrong(String problem) {
    String names = files.size() == 1 ? files.get(0).toString() : files.toString();
    return new ExitException(Code.USAGE, "the kubeconfig " + names + " " + problem);
  }
}
