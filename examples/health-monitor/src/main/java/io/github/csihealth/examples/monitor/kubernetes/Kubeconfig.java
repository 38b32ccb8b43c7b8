package io.github.csihealth.examples.monitor.kubernetes;

import static com.google.common.collect.Streams.stream;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CharMatcher;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the selected context of a kubeconfig into fabric8's {@link Config}. fabric8 gets the fields
 * of the context, its cluster and its user that it supports, and this class handles the rest as
 * kubectl does.
 */
final class Kubeconfig {

  private static final Logger LOG = LoggerFactory.getLogger(Kubeconfig.class);

  /** The name of the only context, cluster and user in the kubeconfig that fabric8 gets. */
  private static final String ENTRY_NAME = "current";

  /** How the monitor gets a user's credentials. */
  private enum Login {
    /** It reads a token, or runs a credential plugin. */
    TOKEN_OR_PLUGIN,
    /** {@link OidcLogin} refreshes the tokens, and stores them in the kubeconfig. */
    OIDC,
    /** It leaves the credentials to fabric8, as for a client certificate in the kubeconfig. */
    FABRIC8
  }

  private final KubeconfigFiles files;
  private final ConnectionFlags flags;

  Kubeconfig(List<Path> files, ConnectionFlags flags) {
    this.flags = flags;
    this.files = new KubeconfigFiles(files);
  }

  /**
   * Returns the configuration for the server and the user of the selected context. It reads the
   * user's credentials, which may run a plugin. The {@code proxy-url} is left to {@link #proxyUrl}.
   *
   * @throws ExitException if something is missing, or is not supported
   * @throws RuntimeException if a file is not a kubeconfig. Its message may quote credentials
   */
  Config loadConfig() throws ExitException {
    ObjectNode context = context();
    ObjectNode cluster = cluster();
    String userName = context.path("user").asText();
    ObjectNode user = user(userName);
    Login login = chooseLogin(userName, user);
    Optional<Credentials> credentials = createCredentials(login, userName, cluster);

    Config config = Config.fromKubeconfig(minimalKubeconfig(context, cluster, user, login));
    config.setOauthTokenProvider(credentials.orElse(null));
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

  private Login chooseLogin(String userName, JsonNode user) throws ExitException {
    if (user.has("tokenFile") || user.has("token") || usesPlugin(user)) {
      return Login.TOKEN_OR_PLUGIN;
    }
    if (!OidcLogin.isUsedBy(user)) {
      return Login.FABRIC8;
    }
    // A service's read-only kubeconfig is left to fabric8, which keeps new tokens in memory.
    boolean storesTokensInFile =
        flags.isPersonal() || Files.isWritable(files.fileOf("user", userName));
    return storesTokensInFile ? Login.OIDC : Login.FABRIC8;
  }

  /**
   * Reads the user's credentials, and returns an object that refreshes them. It is empty if fabric8
   * authenticates the user.
   *
   * <p>A refresh looks up this user by name. If it followed a switch of the current context, it
   * would send another user's token to this server.
   */
  private Optional<Credentials> createCredentials(Login login, String userName, JsonNode cluster)
      throws ExitException {
    return switch (login) {
      case TOKEN_OR_PLUGIN ->
          Optional.of(
              new Credentials(() -> readCredentials(userName, cluster), InstantSource.system()));
      case OIDC -> {
        var oidc = new OidcLogin(files.fileOf("user", userName), userName);
        yield Optional.of(new Credentials(oidc::readOrRefresh, InstantSource.system()));
      }
      case FABRIC8 -> Optional.empty();
    };
  }

  /**
   * Returns the JSON of a kubeconfig with only these three entries, without the fields that the
   * monitor handles itself. {@code tokenFile} can stay, because fabric8 ignores it.
   */
  private static String minimalKubeconfig(
      ObjectNode context, ObjectNode cluster, ObjectNode user, Login login) {
    ObjectNode fabric8User = user.deepCopy();
    fabric8User.remove(List.of("exec", "token"));
    if (login == Login.OIDC) {
      fabric8User.remove("auth-provider"); // OidcLogin refreshes the tokens, so fabric8 must not.
    }
    ObjectNode minimal = JsonNodeFactory.instance.objectNode().put("current-context", ENTRY_NAME);
    addEntry(
        minimal, "context", context.deepCopy().put("cluster", ENTRY_NAME).put("user", ENTRY_NAME));
    addEntry(minimal, "cluster", cluster.deepCopy().without("proxy-url"));
    addEntry(minimal, "user", fabric8User);
    return minimal.toString();
  }

  private static void addEntry(ObjectNode kubeconfig, String kind, ObjectNode value) {
    // fabric8 does not use extensions, but would parse them into classes that a native image lacks.
    JsonNode used = value.deepCopy().without("extensions");
    kubeconfig.withArray(kind + "s").addObject().put("name", ENTRY_NAME).set(kind, used);
  }

  /**
   * Rereads the kubeconfig, and returns a config that has only the CA certificate that it now
   * embeds. If it embeds none, or now selects another server, the result is the given config.
   */
  Config reloadCa(Config config) throws ExitException {
    JsonNode cluster = cluster();
    String caData = cluster.path("certificate-authority-data").asText();
    CharMatcher slash = CharMatcher.is('/');
    String server = slash.trimTrailingFrom(cluster.path("server").asText());
    boolean isSameServer = server.equals(slash.trimTrailingFrom(config.getMasterUrl()));
    if (caData.isEmpty() || !isSameServer) {
      return config;
    }
    Config current = Config.empty();
    current.setCaCertData(caData);
    return current;
  }

  /** The {@code proxy-url} of the selected cluster, or empty. */
  String proxyUrl() throws ExitException {
    return cluster().path("proxy-url").asText();
  }

  /** Reads the current credentials of a user, which may run its plugin. */
  Credentials.Value readCredentials(String userName, JsonNode cluster) throws ExitException {
    ObjectNode user = user(userName);
    if (usesPlugin(user)) {
      var plugin = new CredentialPlugin(user.get("exec"), cluster);
      return Credentials.Value.ofPlugin(
          plugin.run(flags.timeout().orElse(CredentialPlugin.DEFAULT_TIMEOUT)));
    }
    String file = user.path("tokenFile").asText();
    String token = user.path("token").asText();
    return Credentials.Value.ofStoredToken(
        file.isEmpty() ? token : readToken(Path.of(file), token));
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

  /** Reads a token file. If that fails, the token in the kubeconfig is used, as in kubectl. */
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

  /** Rereads the entry of the selected cluster. */
  private ObjectNode cluster() throws ExitException {
    return files.get("cluster", context().path("cluster").asText());
  }

  /** Rereads the entry of the selected context, and applies the flags to it. */
  private ObjectNode context() throws ExitException {
    Optional<String> fromFlag = flags.contextName();
    String name = fromFlag.isPresent() ? fromFlag.get() : files.currentContext();
    ObjectNode context = files.get("context", name);
    flags.overrideContext(context);
    return context;
  }

  /** Rereads a user's entry. An empty name means no credentials. */
  private ObjectNode user(String name) throws ExitException {
    return name.isEmpty() ? JsonNodeFactory.instance.objectNode() : files.get("user", name);
  }
}
