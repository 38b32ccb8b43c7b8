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
 * refresh token only once, so this class uses a refresh token only if it can store the new one in
 * the file, where kubectl needs it.
 */
record OidcLogin(Path file, String user) {
  private static final String ID_TOKEN = "id-token";
  private static final String REFRESH_TOKEN = "refresh-token";
  private static final String CA_FILE = "idp-certificate-authority";
  private static final String CA_DATA = "idp-certificate-authority-data";

  /** A token counts as expired this much earlier than it says. */
  private static final Duration CLOCK_SKEW = Duration.ofSeconds(10);

  private static final JsonMapper JSON = new JsonMapper();

  static boolean isUsedBy(JsonNode user) {
    return user.at("/auth-provider/name").asText().equals("oidc");
  }

  /** Returns the ID token. If it has expired, it is refreshed first, which updates the file. */
  Credentials.Value readOrRefresh() throws ExitException {
    try {
      Map<String, String> settings = settings(KubeconfigText.read(file));
      if (needsRefresh(settings)) {
        settings = refreshInFile();
      }
      String token = settings.getOrDefault(ID_TOKEN, "");
      return Credentials.Value.ofExpiringToken(token, expiry(token));
    } catch (IOException e) {
      throw cannotRefresh("the file cannot be updated (" + e.getClass().getSimpleName() + ")");
    }
  }

  /** Returns the user's {@code auth-provider} settings, which include the tokens. */
  private Map<String, String> settings(KubeconfigText kubeconfig) {
    var settings = new HashMap<String, String>();
    KubeconfigFiles.findIn(kubeconfig.parse(), "user", user)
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

  /** Returns when a token counts as expired, which allows for clock skew. */
  private static Instant expiry(String token) {
    return statedExpiry(token).minus(CLOCK_SKEW);
  }

  /**
   * Returns the expiry that a token states. For a token that is not a JWT with a positive {@code
   * exp}, that is the epoch, so it is always expired.
   */
  private static Instant statedExpiry(String token) {
    try {
      String payload = Splitter.on('.').splitToList(token).get(1); // Of header.payload.signature.
      byte[] claims = BaseEncoding.base64Url().decode(payload);
      long seconds = JSON.readTree(claims).path("exp").asLong();
      return seconds > 0 ? Instant.ofEpochSecond(seconds) : Instant.EPOCH;
    } catch (IOException | RuntimeException e) {
      return Instant.EPOCH;
    }
  }

  /**
   * Refreshes the tokens in the file. It replaces only the ID token and the refresh token, to
   * preserve comments, formatting and the encoding.
   */
  private Map<String, String> refreshInFile() throws IOException, ExitException {
    try (var channel = FileChannel.open(file, READ, WRITE)) {
      var _ = channel.lock(); // Another process may be refreshing the same token.
      KubeconfigText text = KubeconfigText.read(file, Channels.newInputStream(channel));
      Map<String, String> old = settings(text);
      if (!needsRefresh(old)) {
        return old;
      }
      requireReplaceableRefreshToken(text, old);
      Map<String, String> fresh = requestNewTokens(old);
      byte[] updated = withTokens(text, old, fresh).bytes();
      Channels.newOutputStream(channel.position(0)).write(updated);
      channel.truncate(updated.length).force(/* metaData= */ true);
      // The ID token is checked only after the file is written. The old refresh token is used up,
      // so the new refresh token must be stored even without a valid ID token.
      if (statedExpiry(fresh.getOrDefault(ID_TOKEN, "")).isBefore(Instant.now())) {
        throw cannotRefresh("the issuer sent no valid ID token");
      }
      return fresh;
    }
  }

  /** Does a dry run of the replacement, before the refresh token is used up. */
  private void requireReplaceableRefreshToken(KubeconfigText text, Map<String, String> old)
      throws ExitException {
    String placeholder = "trial";
    KubeconfigText edited = withTokens(text, old, Map.of(REFRESH_TOKEN, placeholder));
    if (!placeholder.equals(settings(edited).get(REFRESH_TOKEN))) {
      throw cannotRefresh("its refresh-token is not written in a form that can be replaced");
    }
  }

  /** Returns the text with each old token replaced by the fresh token, if there are both. */
  private static KubeconfigText withTokens(
      KubeconfigText kubeconfig, Map<String, String> old, Map<String, String> fresh) {
    String text = kubeconfig.text();
    for (String key : List.of(REFRESH_TOKEN, ID_TOKEN)) {
      String before = old.getOrDefault(key, "");
      String after = fresh.get(key);
      if (after != null && !before.isEmpty() && !after.equals(before)) {
        text = replaceValue(text, key, before, after);
      }
    }
    return kubeconfig.withText(text);
  }

  /**
   * Replaces the value of a field in YAML or JSON, as in {@code id-token: abc} or {@code
   * "id-token": "abc"}.
   */
  private static String replaceValue(String text, String key, String before, String after) {
    // Group 1 is the key with its colon, and group 2 is the value's quote, if any. The lookahead
    // requires the value to end here.
    String field =
        "(%s[\"']?\\s*:\\s*)([\"']?)%s\\2(?![^\\s,}])".formatted(key, Pattern.quote(before));
    String jsonString = new TextNode(after).toString();
    return text.replaceAll(field, "$1" + Matcher.quoteReplacement(jsonString));
  }

  /**
   * Returns the settings with new tokens from the issuer, or with the old tokens if it rejects the
   * request.
   */
  private Map<String, String> requestNewTokens(Map<String, String> old) throws ExitException {
    var tokens = new HashMap<>(old);
    Config config = Config.empty();
    config.setAuthProvider(new AuthProviderConfig(tokens, "oidc"));
    try {
      tokens.put(CA_DATA, readCaData(old));
      var http = new OkHttpClientFactory().newBuilder();
      // fabric8 writes the new tokens into the map.
      OpenIDConnectionUtils.resolveOIDCTokenFromAuthConfig(config, tokens, http).get(1, MINUTES);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw cannotRefresh("interrupted");
    } catch (IOException | ExecutionException | TimeoutException | RuntimeException e) {
      // Only the exception's class is reported, because its message may quote a token.
      String cause = Errors.rootCause(e).getClass().getSimpleName();
      throw cannotRefresh("the issuer cannot be used (" + cause + ")");
    }
    // If the issuer sends no new refresh token, dropping its empty value keeps the old one in the
    // file.
    tokens.values().removeIf(Strings::isNullOrEmpty);
    return tokens;
  }

  /**
   * Returns the issuer's CA certificate as Base64, or an empty string for the system's CAs. As in
   * kubectl, the file is read only if the kubeconfig does not contain the certificate.
   */
  private String readCaData(Map<String, String> settings) throws IOException {
    String data = settings.getOrDefault(CA_DATA, "");
    String path = settings.getOrDefault(CA_FILE, "");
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
