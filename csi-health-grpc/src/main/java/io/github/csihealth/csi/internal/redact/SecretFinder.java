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
 *
 * <p>Partial matches are found through <i>runs</i>: a run is any {@link #RUN_LENGTH} consecutive
 * letters and digits of a secret. A finder does not change after its construction.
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
  private static final int RUN_LENGTH = 8;

  /** The shortest match for word-like parts, if they are whole words of the text. */
  private static final int MIN_PHRASE_LENGTH = 10;

  /** A match of this length counts for any part of a secret, anywhere in the text. */
  private static final int LONG_MATCH_LENGTH = 16;

  /**
   * Matches a PEM header or footer, which is left out of partial matching. It is public, and its
   * words also occur in ordinary messages about certificates and keys.
   */
  private static final Pattern PEM_LABEL = Pattern.compile("-----(BEGIN|END) [A-Z ]+-----");

  /** Matches a short option such as {@code -p}, with the character before it. */
  private static final Pattern SHORT_OPTION = Pattern.compile("(^|[\\s\"'\\[])-[A-Za-z]");

  private static final int MAX_SHORT_OPTION_LENGTH = " -p".length();

  /**
   * The shortest text that may have been truncated. CSI strings are truncated to 128 bytes at a
   * character boundary, which leaves at least this many.
   */
  private static final int MIN_TRUNCATED_BYTES = 125;

  /**
   * A credential to find.
   *
   * @param letters its letters and digits in lower case, without PEM labels
   * @param hasOnlyWords whether all of it is word-like
   */
  private record Secret(String value, String letters, boolean hasOnlyWords) {}

  /** How a sequence of {@link #RUN_LENGTH} letters and digits occurs in the secrets. */
  private enum RunKind {
    NO_MATCH,
    /** It occurs only within words. */
    WORD_LIKE,
    /** It has a digit, or a character of a token that is not word-like. */
    RANDOM
  }

  private final List<Secret> secrets = new ArrayList<>();

  /**
   * The values that are matched only unchanged and as separate words: names, and the fields within
   * a secret.
   */
  private final Set<String> names = new HashSet<>();

  /** The runs of all secrets, in lower case. */
  private final Map<String, RunKind> runs = new HashMap<>();

  /** The single words of secrets, in lower case. */
  private final Set<String> words = new HashSet<>();

  /**
   * Creates a finder.
   *
   * @param secrets the credentials, which are also found in parts or reformatted
   * @param names values that are not credentials, such as the name of a pool
   */
  SecretFinder(Collection<String> secrets, Collection<String> names) {
    stripped(secrets.stream()).forEach(this::addSecret);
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

  /** Adds a secret, with its words and its runs. */
  private void addSecret(String secret) {
    String content = PEM_LABEL.matcher(secret).replaceAll("");
    var letters = new StringBuilder();
    int endOfRandom = 0; // The index in letters just after the last random-looking character.
    for (var token = SecretShapes.TOKEN.matcher(content); token.find(); ) {
      boolean isWordLike = SecretShapes.isWordLike(token.group());
      if (isWordLike) {
        words.addAll(SecretShapes.words(token.group()));
      }
      for (int i = token.start(); i < token.end(); i++) {
        letters.append(Ascii.toLowerCase(content.charAt(i)));
        if (!isWordLike || Character.isDigit(content.charAt(i))) {
          endOfRandom = letters.length();
        }
        if (letters.length() >= RUN_LENGTH) {
          int runStart = letters.length() - RUN_LENGTH;
          addRun(letters.substring(runStart), /* looksRandom= */ endOfRandom > runStart);
        }
      }
    }
    secrets.add(new Secret(secret, letters.toString(), SecretShapes.hasOnlyWords(content)));
  }

  /** Adds a run. It counts as random if it looks so in any of its occurrences. */
  private void addRun(String run, boolean looksRandom) {
    if (looksRandom) {
      runs.put(run, RunKind.RANDOM);
    } else {
      runs.putIfAbsent(run, RunKind.WORD_LIKE);
    }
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
      boolean mayBeTruncated = text.getBytes(UTF_8).length >= MIN_TRUNCATED_BYTES;
      for (Secret secret : secrets) {
        markVerbatim(secret, text, found);
        markReformatted(secret, letters, found);
        if (mayBeTruncated) {
          markTruncatedPrefix(secret.letters, letters, found);
        }
      }
      markPartialMatches(letters, found);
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
  private static void markVerbatim(Secret secret, String text, BitSet found) {
    int length = secret.value.length();
    occurrences(text, secret.value)
        .filter(start -> countsAsMatch(secret, text, start))
        .forEach(start -> found.set(start, start + length));
  }

  /** Whether a verbatim occurrence of a secret is unlikely to be there by chance. */
  private static boolean countsAsMatch(Secret secret, String text, int start) {
    int length = secret.value.length();
    if (length < MIN_LENGTH) {
      return standsAlone(text, start, start + length);
    }
    if (length < RUN_LENGTH && secret.hasOnlyWords) {
      // A short word may by chance be the start of a longer word.
      return isWordBoundary(text, start + length);
    }
    return true;
  }

  /**
   * Returns whether a range of the text is a separate word. The argument of a short option, as in
   * {@code -psesame}, counts as one.
   */
  private static boolean standsAlone(String text, int start, int end) {
    boolean startsWord = start == 0 || !Character.isLetterOrDigit(text.charAt(start - 1));
    boolean endsWord = end == text.length() || !Character.isLetterOrDigit(text.charAt(end));
    return endsWord && (startsWord || followsShortOption(text, start));
  }

  private static boolean followsShortOption(String text, int start) {
    return SHORT_OPTION
        .matcher(text)
        .region(Math.max(0, start - MAX_SHORT_OPTION_LENGTH), start)
        .useAnchoringBounds(false) // So that ^ matches only at the start of the whole text.
        .matches();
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
    if (Ascii.isUpperCase(after)) {
      // A capital starts a word, unless it continues an acronym such as CHAP.
      boolean continuesInLowerCase =
          at + 1 < text.length() && Ascii.isLowerCase(text.charAt(at + 1));
      return !Ascii.isUpperCase(before) || continuesInLowerCase;
    }
    if (Ascii.isLowerCase(after)) {
      boolean followsLetter = Ascii.isLowerCase(before) || Ascii.isUpperCase(before);
      return !followsLetter;
    }
    return true;
  }

  /**
   * Marks the occurrences of a whole secret, ignoring case and everything but letters and digits.
   */
  private static void markReformatted(Secret secret, Letters text, BitSet found) {
    int length = secret.letters.length();
    if (length >= MIN_LENGTH) {
      occurrences(text.normalized, secret.letters)
          .filter(start -> !secret.hasOnlyWords || text.isWholeWords(start, start + length))
          .forEach(start -> text.mark(start, start + length, found));
    }
  }

  /** Marks partial matches. Runs at consecutive indexes of the text are merged into one range. */
  private void markPartialMatches(Letters text, BitSet found) {
    int start = 0;
    while (start + RUN_LENGTH <= text.length()) {
      int runCount = 0;
      boolean isRandom = false;
      RunKind kind = kindOfRunAt(text, start);
      while (kind != RunKind.NO_MATCH) {
        isRandom |= kind == RunKind.RANDOM;
        runCount++;
        kind = kindOfRunAt(text, start + runCount);
      }
      if (runCount > 0) {
        int lastRunStart = start + runCount - 1;
        markRange(text, start, lastRunStart + RUN_LENGTH, isRandom, found);
      }
      start += runCount + 1; // Continue after the index that did not match.
    }
  }

  private RunKind kindOfRunAt(Letters text, int start) {
    if (start + RUN_LENGTH > text.length()) {
      return RunKind.NO_MATCH;
    }
    return runs.getOrDefault(
        text.normalized.substring(start, start + RUN_LENGTH), RunKind.NO_MATCH);
  }

  /**
   * Marks a matching range entirely if it looks random, is long, or is followed by an ellipsis.
   * Otherwise, it marks only the phrases in the range.
   */
  private void markRange(Letters text, int start, int end, boolean isRandom, BitSet found) {
    if (isRandom || end - start >= LONG_MATCH_LENGTH || text.hasEllipsisAt(end)) {
      text.mark(start, end, found);
    } else {
      markPhrases(text, start, end, found);
    }
  }

  /**
   * Marks the phrases of whole words in a matching range, unless they are a single word of a
   * secret. The range itself may extend into the adjacent words by chance.
   */
  private void markPhrases(Letters text, int from, int to, BitSet found) {
    for (int start = from; start < to; start++) {
      for (int end = start + MIN_PHRASE_LENGTH; end <= to; end++) {
        if (text.isWholeWords(start, end)
            && !words.contains(text.normalized.substring(start, end))) {
          text.mark(start, end, found);
        }
      }
    }
  }

  /**
   * Marks a prefix of the secret at the end of the text, which may have been truncated within the
   * secret.
   */
  private static void markTruncatedPrefix(String secret, Letters text, BitSet found) {
    for (int length = MIN_LENGTH; length < Math.min(LONG_MATCH_LENGTH, secret.length()); length++) {
      if (text.normalized.endsWith(secret.substring(0, length))) {
        text.mark(text.length() - length, text.length(), found);
      }
    }
  }

  /**
   * The letters and digits of a text, in lower case, with their indexes in the original. The
   * methods take indexes into the letters and digits.
   */
  private static final class Letters {

    private final String original;
    private final String normalized;

    /** For each character of {@link #normalized}, its index in {@link #original}. */
    private final int[] originalIndexes;

    private Letters(String original) {
      this.original = original;
      originalIndexes =
          IntStream.range(0, original.length())
              .filter(i -> isLetterOrDigit(original.charAt(i)))
              .toArray();
      var letters = new StringBuilder(originalIndexes.length);
      for (int index : originalIndexes) {
        letters.append(Ascii.toLowerCase(original.charAt(index)));
      }
      normalized = letters.toString();
    }

    private int length() {
      return normalized.length();
    }

    /** Accepts only ASCII letters and digits, because a reason can have no others. */
    private static boolean isLetterOrDigit(char c) {
      return c <= Ascii.MAX && Character.isLetterOrDigit(c);
    }

    private boolean isWholeWords(int start, int end) {
      return isWordBoundary(original, originalIndexes[start])
          && isWordBoundary(original, originalIndexes[end - 1] + 1);
    }

    private boolean hasEllipsisAt(int end) {
      int after = originalIndexes[end - 1] + 1;
      return original.startsWith("...", after) || original.startsWith("…", after);
    }

    private void mark(int start, int end, BitSet found) {
      found.set(originalIndexes[start], originalIndexes[end - 1] + 1);
    }
  }
}
