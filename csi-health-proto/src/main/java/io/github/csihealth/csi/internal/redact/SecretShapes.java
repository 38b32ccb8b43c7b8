package io.github.csihealth.csi.internal.redact;

import com.google.common.base.Ascii;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Distinguishes the parts of a Secret that ordinary text may share from those that look random. */
final class SecretShapes {

  /** Matches a token: a sequence of letters and digits. */
  static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9]+");

  /** Matches one word within a token, such as {@code ssd} or {@code Pool} in {@code ssdPool2}. */
  private static final Pattern CAMEL_CASE_WORD = Pattern.compile("[A-Z]?[a-z]+|[A-Z]+");

  /**
   * Matches a word-like token, such as {@code replicated}, {@code ssdPool2}, {@code GOLD} or {@code
   * k8s}.
   */
  private static final Pattern WORD_LIKE_TOKEN =
      Pattern.compile("([a-z]{0,15}([A-Z][a-z]{3,14}){0,4}|[A-Z]{1,15})[0-9]{0,4}|[a-z0-9]{3}");

  /**
   * Matches letters that suggest random text: five consonants in a row, or a {@code q} before a
   * letter other than {@code u} or {@code l}.
   */
  private static final Pattern UNPRONOUNCEABLE =
      Pattern.compile("(?i)[a-z&&[^aeiouy]]{5}|q[a-z&&[^ul]]");

  /**
   * Matches the keys whose value is usually a name, not a credential. A bare {@code admin} or
   * {@code account} does not match, because it may be the user whose password is the value.
   */
  private static final Pattern NAME_KEY =
      Pattern.compile(
          "(?i)(?!.*(pass|pw|secret|key|token|cred)).*(name|user|(admin|account)[-_.]?id|tenant|project|domain"
              + "|pool|cluster|backend|bucket|group|namespace|region|zone|host|protocol|type|mode|tier"
              + "|dataset|transport|policy|profile|class|provider|driver|storage|filesystem|volume|share|export|target"
              + "|server|array|site|location|network|interface|scheme|format|organization|environment|role|prefix|insecure)"
              + "([-_.]?id)?");

  /** Matches a short value with at most three digits, such as {@code pool-12}. */
  private static final Pattern NAME_VALUE = Pattern.compile("(?!(.*[0-9]){4})[\\w.-]{1,24}");

  /**
   * Match the fields of a structured value: quoted text, the rest of a line after a key, and
   * anything between delimiters, except keys. Group 1 is the field, which must have at least 8
   * characters.
   */
  private static final List<Pattern> FIELDS =
      List.of(
          // As in: "password": "the value"
          Pattern.compile("[\"'>]([^\"'<>\\n]{8,}+)(?=[\"'<](?!\\s*:))"),
          // As in: password = the rest of the line
          Pattern.compile("[:=] *+(.{8,})"),
          // As in: user=admin;password=the-value;port=1
          Pattern.compile("[:=]([^\\s:=,;@&/]{8,})"),
          // As in: the-value|other
          Pattern.compile("(?<![^\\s\"':=,;@&/|])([^\\s\"':=,;@&/|]{8,}+)(?![\"']? *[:=])"));

  private SecretShapes() {}

  /** Whether a token of letters and digits reads like words, perhaps with a number at the end. */
  static boolean isWordLike(String token) {
    return WORD_LIKE_TOKEN.matcher(token).matches() && !UNPRONOUNCEABLE.matcher(token).find();
  }

  /** Returns the words of a word-like token, in lower case. */
  static List<String> words(String token) {
    return CAMEL_CASE_WORD
        .matcher(token)
        .results()
        .map(word -> Ascii.toLowerCase(word.group()))
        .toList();
  }

  static boolean hasOnlyWords(String value) {
    return TOKEN.matcher(value).results().allMatch(token -> isWordLike(token.group()));
  }

  /**
   * Returns whether an entry of a Secret is a name, not a credential. Both the key and the value
   * must look like those of a name, so that a credential under a harmless key is still treated as
   * one.
   */
  static boolean isName(String key, String value) {
    return NAME_VALUE.matcher(value.strip()).matches()
        && NAME_KEY.matcher(key).matches()
        && hasOnlyWords(value);
  }

  /**
   * Returns the parts of a configuration file, a URL or a connection string that may be a password.
   */
  static Stream<String> fields(String value) {
    return FIELDS.stream()
        .flatMap(field -> field.matcher(value).results())
        .map(field -> field.group(1));
  }
}
