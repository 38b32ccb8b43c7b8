package io.github.csihealth.csi.internal.redact;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds secrets in text, even if they were reformatted or truncated.
 *
 * <p>A secret may not appear verbatim: a reason keeps only letters and digits, a message is
 * truncated, and a driver may print only one line of a key. Matching therefore ignores case and
 * everything but letters and digits, and also finds parts of a secret. Word-like parts need a
 * longer match, because ordinary text can contain the same words by chance.
 */
final class SecretFinder {

  /**
   * The shortest secret that is matched inside a word. Shorter ones, such as {@code a}, occur there
   * by chance, so they are matched only as separate words.
   */
  private static final int MIN_LENGTH = 4;

  /**
   * The shortest match for random-looking parts of a secret. This many letters and digits do not
   * occur in a text by chance.
   */
  private static final int RUN = 8;

  /** The shortest match for word-like parts, if they are whole words of the text. */
  private static final int PHRASE_RUN = 10;

  /** A match of this length counts for any part of a secret, anywhere in the text. */
  private static final int LONG_RUN = 16;

  /**
   * Matches a PEM header or footer, which is left out of partial matching. It is public, and its
   * words also occur in ordinary messages about certificates and keys.
   */
  private static final Pattern PEM_LABEL = Pattern.compile("-----(BEGIN|END) [A-Z ]+-----");

  private static final Pattern SHORT_OPTION = Pattern.compile("(^|[\\s\"'\\[])-[A-Za-z]");

  /**
   * The shortest text that may have been truncated. CSI strings are truncated to 128 bytes at a
   * character boundary, which leaves at least this many.
   */
  private static final int MIN_CUT_BYTES = 125;

  private record Secret(String value, String letters, boolean hasOnlyWords) {}

  private final List<Secret> secrets = new ArrayList<>();

  /**
   * The values that are matched only unchanged and as separate words: names, and the fields within
   * a secret.
   */
  private final Set<String> names = new HashSet<>();

  /** Each {@link #RUN} consecutive letters and digits of a secret, and whether they look random. */
  private final Map<String, Boolean> runs = new HashMap<>();

  /** The single words of secrets, in lower case. */
  private final Set<String> words = new HashSet<>();

  SecretFinder(Collection<String> secrets, Collection<String> names) {
    stripped(secrets.stream()).forEach(this::add);
    stripped(Stream.concat(names.stream(), secrets.stream().flatMap(SecretShapes::fields)))
        .forEach(this.names::add);
  }

  /**
   * Strips whitespace, and drops empty values. A value that was created from a file often ends with
   * a line break, which drivers remove.
   */
  private static Stream<String> stripped(Stream<String> values) {
    return values.map(String::strip).filter(value -> !value.isEmpty());
  }

  private void add(String secret) {
    String content = PEM_LABEL.matcher(secret).replaceAll("");
    var letters = new StringBuilder();
    int lastRandom = -1;
    for (var token = SecretShapes.TOKEN.matcher(content); token.find(); ) {
      boolean isWordLike = SecretShapes.isWordLike(token.group());
      if (isWordLike) {
        words.addAll(SecretShapes.words(token.group()));
      }
      for (int i = token.start(); i < token.end(); i++) {
        if (!isWordLike || Character.isDigit(content.charAt(i))) {
          lastRandom = letters.length();
        }
        letters.append(Ascii.toLowerCase(content.charAt(i)));
        int start = letters.length() - RUN;
        if (start >= 0) {
          runs.merge(letters.substring(start), lastRandom >= start, Boolean::logicalOr);
        }
      }
    }
    secrets.add(new Secret(secret, letters.toString(), SecretShapes.hasOnlyWords(content)));
  }

  /** Returns the indexes of the characters in the text that belong to secrets. */
  BitSet find(String text) {
    var found = new BitSet();
    for (String name : names) {
      occurrences(text, name)
          .filter(start -> standsAlone(text, start, start + name.length()))
          .forEach(start -> found.set(start, start + name.length()));
    }
    if (!secrets.isEmpty()) {
      var letters = new Letters(text);
      boolean mayBeCut = text.getBytes(UTF_8).length >= MIN_CUT_BYTES;
      for (Secret secret : secrets) {
        findUnchanged(secret, text, found);
        findReformatted(secret, letters, found);
        if (mayBeCut) {
          findStartAtTheEnd(secret.letters, letters, found);
        }
      }
      findParts(letters, found);
    }
    return found;
  }

  private static IntStream occurrences(String text, String part) {
    return IntStream.iterate(
        text.indexOf(part), start -> start >= 0, start -> text.indexOf(part, start + 1));
  }

  /**
   * Marks the verbatim occurrences of a secret. For example, it finds {@code admin} in {@code
   * -padmin}, but not in {@code administrator}.
   */
  private static void findUnchanged(Secret secret, String text, BitSet found) {
    int length = secret.value.length();
    occurrences(text, secret.value)
        .filter(
            start ->
                length < MIN_LENGTH
                    ? standsAlone(text, start, start + length)
                    : (length >= RUN
                        || !secret.hasOnlyWords
                        || isWordBoundary(text, start + length)))
        .forEach(start -> found.set(start, start + length));
  }

  /**
   * Returns whether a range of the text is a separate word. The argument of a short option, as in
   * {@code -psesame}, counts as one.
   */
  private static boolean standsAlone(String text, int start, int end) {
    return (start == 0
            || !Character.isLetterOrDigit(text.charAt(start - 1))
            || SHORT_OPTION
                .matcher(text)
                .region(Math.max(0, start - 3), start)
                .useAnchoringBounds(false)
                .matches())
        && (end == text.length() || !Character.isLetterOrDigit(text.charAt(end)));
  }

  /**
   * Returns whether this index is a word boundary. That includes the boundaries within CamelCase,
   * as in {@code BadCHAPLogin}.
   */
  private static boolean isWordBoundary(String text, int at) {
    if (at == 0 || at == text.length()) {
      return true;
    }
    char before = text.charAt(at - 1);
    char after = text.charAt(at);
    boolean continuesInLowerCase = at + 1 < text.length() && Ascii.isLowerCase(text.charAt(at + 1));
    return Ascii.isUpperCase(after)
        ? !Ascii.isUpperCase(before) || continuesInLowerCase
        : !Ascii.isLowerCase(after) || !Ascii.isLowerCase(Ascii.toLowerCase(before));
  }

  private static void findReformatted(Secret secret, Letters text, BitSet found) {
    int length = secret.letters.length();
    if (length >= MIN_LENGTH) {
      occurrences(text.text, secret.letters)
          .filter(start -> !secret.hasOnlyWords || text.isWholeWords(start, start + length))
          .forEach(start -> text.mark(start, start + length, found));
    }
  }

  /**
   * Marks partial matches. Overlapping {@link #runs} in the text are merged into one range, which
   * is marked entirely if it looks random, is long, or is followed by an ellipsis.
   */
  private void findParts(Letters text, BitSet found) {
    int start = 0;
    boolean isRandom = false;
    for (int next = 0; next <= text.text.length() - RUN + 1; next++) {
      Boolean run =
          next + RUN > text.text.length() ? null : runs.get(text.text.substring(next, next + RUN));
      if (run != null) {
        isRandom |= run;
        continue;
      }
      int end = next - 1 + RUN;
      if (next > start) {
        if (isRandom || end - start >= LONG_RUN || text.hasEllipsisAt(end)) {
          text.mark(start, end, found);
        } else {
          findPhrase(text, start, end, found);
        }
      }
      start = next + 1;
      isRandom = false;
    }
  }

  /**
   * Marks the phrases of whole words in a matching range, unless they are a single word of a
   * secret. The range itself may extend into the adjacent words by chance.
   */
  private void findPhrase(Letters text, int from, int to, BitSet found) {
    for (int start = from; start < to; start++) {
      for (int end = start + PHRASE_RUN; end <= to; end++) {
        if (text.isWholeWords(start, end) && !words.contains(text.text.substring(start, end))) {
          text.mark(start, end, found);
        }
      }
    }
  }

  /**
   * Marks a prefix of the secret at the end of the text, which may have been truncated within the
   * secret.
   */
  private static void findStartAtTheEnd(String secret, Letters text, BitSet found) {
    for (int length = MIN_LENGTH; length < Math.min(LONG_RUN, secret.length()); length++) {
      if (text.text.endsWith(secret.substring(0, length))) {
        text.mark(text.text.length() - length, text.text.length(), found);
      }
    }
  }

  /** The letters and digits of a text, in lower case, with their indexes in the original. */
  private static final class Letters {

    private final String original;
    private final String text;
    private final int[] places;

    private Letters(String original) {
      this.original = original;
      places =
          IntStream.range(0, original.length())
              .filter(i -> isLetterOrDigit(original.charAt(i)))
              .toArray();
      var letters = new StringBuilder(places.length);
      for (int place : places) {
        letters.append(Ascii.toLowerCase(original.charAt(place)));
      }
      text = letters.toString();
    }

    /** Accepts only ASCII letters and digits, because a reason can have no others. */
    private static boolean isLetterOrDigit(char c) {
      return c < 128 && Character.isLetterOrDigit(c);
    }

    private boolean isWholeWords(int start, int end) {
      return isWordBoundary(original, places[start])
          && isWordBoundary(original, places[end - 1] + 1);
    }

    private boolean hasEllipsisAt(int end) {
      int after = places[end - 1] + 1;
      return original.startsWith("...", after) || original.startsWith("…", after);
    }

    private void mark(int start, int end, BitSet found) {
      found.set(places[start], places[end - 1] + 1);
    }
  }
}
