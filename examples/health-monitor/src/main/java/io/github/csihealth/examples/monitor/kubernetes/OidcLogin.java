package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.concurrent.TimeUnit.MINUTES;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import com.google.common.io.BaseEncoding;
import io.fabric8.kubernetes.api.model.AuthProviderConfig;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import io.fabric8.kubernetes.client.utils.OpenIDConnectionUtils;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The tokens of a kubeconfig user with the {@code oidc} auth provider. Many issuers accept a
 * refresh token only once, so it is used only if its successor can be stored for kubectl.
 */
record OidcLogin(Path file, String user) {
  private static final String ID_TOKEN = "id-token";
  private static final String REFRESH_TOKEN = "refresh-token";
  private static final String AUTHORITY = "idp-certificate-authority";
  private static final String AUTHORITY_DATA = "idp-certificate-authority-data";
  private static final Duration CLOCK_SKEW = Duration.ofSeconds(10);
  private static final JsonMapper JSON = new JsonMapper();

  static boolean isUsedBy(JsonNode user) {
    return user.at("/auth-provider/name").asText().equals("oidc");
  }

  /** The ID token. If it has expired, it is refreshed first. */
  Credentials.Value read() throws ExitException {
    try {
      Map<String, String> settings = settings(KubeconfigText.read(file));
      String token =
          (needsRefresh(settings) ? refreshInFile() : settings).getOrDefault(ID_TOKEN, "");
      return new Credentials.Value(token, "", "", expiry(token));
    } catch (IOException e) {
      throw cannotRefresh("the file cannot be updated (" + e.getClass().getSimpleName() + ")");
    }
  }

  private Map<String, String> settings(KubeconfigText kubeconfig) {
    var settings = new HashMap<String, String>();
    Kubeconfig.find(kubeconfig.parse(), "user", user)
        .orElseThrow()
        .at("/auth-provider/config")
        .properties()
        .forEach(field -> settings.put(field.getKey(), field.getValue().asText()));
    return settings;
  }

  private static boolean needsRefresh(Map<String, String> settings) {
    return !settings.getOrDefault(REFRESH_TOKEN, "").isEmpty()
        && expiry(settings.getOrDefault(ID_TOKEN, "")).isBefore(Instant.now());
  }

  /** Returns when a token expires, or the epoch if it is not a JWT. */
  private static Instant expiry(String token) {
    try {
      byte[] claims = BaseEncoding.base64Url().decode(Splitter.on('.').splitToList(token).get(1));
      long seconds = JSON.readTree(claims).path("exp").asLong();
      return Instant.ofEpochSecond(seconds).minus(CLOCK_SKEW);
    } catch (IOException | RuntimeException e) {
      return Instant.EPOCH;
    }
  }

  /**
   * Refreshes the tokens in the file. It replaces only these two values, to preserve comments,
   * formatting and the encoding.
   */
  private Map<String, String> refreshInFile() throws IOException, ExitException {
    try (var channel = FileChannel.open(file, READ, WRITE)) {
      var unused = channel.lock(); // Another process may be refreshing the same token.
      KubeconfigText text = KubeconfigText.read(file, Channels.newInputStream(channel));
      Map<String, String> old = settings(text);
      if (!needsRefresh(old)) {
        return old;
      }
      KubeconfigText trial = replace(text, old, Map.of(REFRESH_TOKEN, "trial"));
      if (!"trial".equals(settings(trial).get(REFRESH_TOKEN))) {
        throw cannotRefresh("its refresh-token is not written in a form that can be replaced");
      }
      Map<String, String> fresh = refresh(old);
      byte[] updated = replace(text, old, fresh).bytes();
      Channels.newOutputStream(channel.position(0)).write(updated);
      channel.truncate(updated.length).force(true);
      if (expiry(fresh.getOrDefault(ID_TOKEN, "")).isBefore(Instant.now().minus(CLOCK_SKEW))) {
        throw cannotRefresh("the issuer sent no valid ID token");
      }
      return fresh;
    }
  }

  private static KubeconfigText replace(
      KubeconfigText kubeconfig, Map<String, String> old, Map<String, String> fresh) {
    String text = kubeconfig.text();
    for (String key : List.of(REFRESH_TOKEN, ID_TOKEN)) {
      String before = old.getOrDefault(key, "");
      String after = fresh.get(key);
      if (after != null && !before.isEmpty() && !after.equals(before)) {
        String field =
            "(%s[\"']?\\s*:\\s*)([\"']?)%s\\2(?![^\\s,}])".formatted(key, Pattern.quote(before));
        text =
            text.replaceAll(field, "$1" + Matcher.quoteReplacement(new TextNode(after).toString()));
      }
    }
    return kubeconfig.withText(text);
  }

  /** The new tokens, or the old ones if the issuer rejects the request. */
  private Map<String, String> refresh(Map<String, String> old) throws ExitException {
    var tokens = new HashMap<>(old);
    Config config = Config.empty();
    config.setAuthProvider(new AuthProviderConfig(tokens, "oidc"));
    try {
      tokens.put(AUTHORITY_DATA, authorityData(old));
      var http = new OkHttpClientFactory().newBuilder();
      OpenIDConnectionUtils.resolveOIDCTokenFromAuthConfig(config, tokens, http).get(1, MINUTES);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw cannotRefresh("interrupted");
    } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
      // A message may quote a token.
      String cause = Errors.rootCause(e).getClass().getSimpleName();
      throw cannotRefresh("the issuer cannot be used (" + cause + ")");
    }
    tokens.values().removeIf(Strings::isNullOrEmpty); // An issuer may keep the refresh token.
    return tokens;
  }

  /**
   * Returns the issuer's CA certificate as Base64, or an empty string for the system's CAs. As in
   * kubectl, the file is read only if the kubeconfig does not contain the certificate.
   */
  private String authorityData(Map<String, String> settings) throws IOException {
    String data = settings.getOrDefault(AUTHORITY_DATA, "");
    String path = settings.getOrDefault(AUTHORITY, "");
    if (!data.isEmpty() || path.isEmpty()) {
      return data;
    }
    return BaseEncoding.base64().encode(Files.readAllBytes(file.resolveSibling(path)));
  }

  private ExitException cannotRefresh(String cause) {
    return new ExitException(
        Code.NO_PERMISSION,
        "the OIDC token of user '%s' in %s has expired, and %s: run any kubectl command, or log in again"
            .formatted(user, file, cause));
  }
}
