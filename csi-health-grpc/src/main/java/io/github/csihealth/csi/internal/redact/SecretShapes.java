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
   * Up to 15 lower-case letters, and then up to four capitalized words of 4 to 15 letters, as in
   * {@code replicated} or {@code ssdPool}. Random text such as {@code aXbQzR} changes case too
   * often to match.
   */
  private static final String CAMEL_CASE_WORDS = "[a-z]{0,15}([A-Z][a-z]{3,14}){0,4}";

  /** One word in capitals, such as {@code GOLD}. More than 15 letters do not count as a word. */
  private static final String UPPER_CASE_WORD = "[A-Z]{1,15}";

  /** A short number after the words, as in {@code pool2024}, but not in {@code pool83920417}. */
  private static final String OPTIONAL_NUMBER = "[0-9]{0,4}";

  /** An abbreviation that may have digits anywhere, such as {@code k8s}, but not {@code k8s4x}. */
  private static final String ABBREVIATION = "[a-z0-9]{3}";

  /** Matches a token that has the shape of words, perhaps with a number at the end. */
  private static final Pattern WORD_LIKE_TOKEN =
      Pattern.compile(
          "(%s|%s)%s|%s"
              .formatted(CAMEL_CASE_WORDS, UPPER_CASE_WORD, OPTIONAL_NUMBER, ABBREVIATION));

  /**
   * Matches letters that suggest random text: five consonants in a row, or a {@code q} before a
   * letter other than {@code u} or {@code l}.
   */
  private static final Pattern UNPRONOUNCEABLE =
      Pattern.compile("(?i)[a-z&&[^aeiouy]]{5}|q[a-z&&[^ul]]");

  /** The words that mark a key as that of a credential, wherever they occur in it. */
  private static final String CREDENTIAL_WORDS = "pass|pw|secret|key|token|cred";

  /**
   * The words with which the key of a name ends. A bare {@code admin} or {@code account} is not
   * among them, because it may be the user whose password is the value.
   */
  private static final String NAME_WORDS =
      "name|user|(admin|account)[-_.]?id|tenant|project|domain"
          + "|pool|cluster|backend|bucket|group|namespace|region|zone|host|protocol|type|mode|tier"
          + "|dataset|transport|policy|profile|class|provider|driver|storage|filesystem|volume|share|export|target"
          + "|server|array|site|location|network|interface|scheme|format|organization|environment|role|prefix|insecure";

  /**
   * Matches a key whose value is usually a name, such as {@code clusterID}, but not {@code
   * secretName}. The key has none of the {@link #CREDENTIAL_WORDS}, and ends with one of the {@link
   * #NAME_WORDS} and an optional {@code id}.
   */
  private static final Pattern NAME_KEY =
      Pattern.compile("(?i)(?!.*(%s)).*(%s)([-_.]?id)?".formatted(CREDENTIAL_WORDS, NAME_WORDS));

  /** Matches a short value with at most three digits, such as {@code pool-12}. */
  private static final Pattern NAME_VALUE = Pattern.compile("(?!(.*[0-9]){4})[\\w.-]{1,24}");

  /**
   * Matches text in quotes or between XML tags, as in {@code "password": "the value"}. The
   * lookahead excludes a quoted key, which a colon follows.
   */
  private static final Pattern QUOTED_FIELD =
      Pattern.compile("[\"'>]([^\"'<>\\n]{8,}+)(?=[\"'<](?!\\s*:))");

  /** Matches the rest of a line after a key, as in {@code password = the rest of the line}. */
  private static final Pattern REST_OF_LINE_FIELD = Pattern.compile("[:=] *+(.{8,})");

  /** The characters that separate the parts of a URL or a connection string. */
  private static final String SEPARATORS = "\\s:=,;@&/";

  /**
   * Matches a value between a key and the next separator, as in {@code password=the-value;port=1}.
   * The value may contain quotes and {@code |}.
   */
  private static final Pattern KEYED_FIELD = Pattern.compile("[:=]([^" + SEPARATORS + "]{8,})");

  /** A character of a value that needs no key. Quotes and {@code |} delimit such a value too. */
  private static final String BARE_CHARACTER = "[^" + SEPARATORS + "\"'|]";

  /** A lookahead that excludes a key, which a colon or an equals sign follows. */
  private static final String NOT_A_KEY = "(?![\"']? *[:=])";

  /**
   * Matches a value between any delimiters, as in {@code the-value|other}. The lookbehind makes the
   * match begin at the value's first character.
   */
  private static final Pattern BARE_FIELD =
      Pattern.compile("(?<!" + BARE_CHARACTER + ")(" + BARE_CHARACTER + "{8,}+)" + NOT_A_KEY);

  /**
   * The ways to find the fields of a structured value, whose format is unknown. In each pattern,
   * group 1 is the field, which must have at least 8 characters.
   */
  private static final List<Pattern> FIELDS =
      List.of(QUOTED_FIELD, REST_OF_LINE_FIELD, KEYED_FIELD, BARE_FIELD);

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
