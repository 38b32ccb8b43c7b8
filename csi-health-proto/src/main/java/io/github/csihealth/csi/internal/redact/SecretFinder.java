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
 * Finds secrets in texts. Texts change on their way: reasons lose all but letters and digits,
 * messages are cut, and a program may print only a line of a key. So the letters and digits of a
 * secret are found in any case and with anything between them, also if only some of them are there.
 * Ordinary text shares words with secrets by accident, so word-like parts need a longer match.
 */
final class SecretFinder {

  /** Shorter secrets, such as {@code a}, are in texts by accident, unless they stand alone. */
  private static final int MIN_LENGTH = 4;

  /** So many random letters and digits of a secret are not in a text by accident. */
  private static final int RUN = 8;

  /** The shortest match for word-like parts, if they are whole words of the text. */
  private static final int PHRASE_RUN = 10;

  /** A match of this length counts for any part of a secret, anywhere in the text. */
  private static final int LONG_RUN = 16;

  /** Public, and shared with texts about certificates and keys. */
  private static final Pattern PEM_LABEL = Pattern.compile("-----(BEGIN|END) [A-Z ]+-----");

  private static final Pattern SHORT_OPTION = Pattern.compile("(^|[\\s\"'\\[])-[A-Za-z]");

  /** CSI cuts texts to 128 bytes, between characters. Nobody cuts shorter ones. */
  private static final int MIN_CUT_BYTES = 125;

  private record Secret(String value, String letters, boolean hasOnlyWords) {}

  private final List<Secret> secrets = new ArrayList<>();

  /** Found only where they stand alone, unchanged. */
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

  /** A value made from a file often ends with a line break, which programs remove. */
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

  /** The places of the characters that belong to secrets. */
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

  /** Finds {@code admin} in {@code -padmin}, but not in {@code administrator}. */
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

  /** The argument of a short option, as in {@code -psesame}, does too. */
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

  /** Also between the words of CamelCase, as in {@code BadCHAPLogin}. */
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

  /** Judges each stretch of consecutive runs as a whole. */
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

  /** The whole words within a stretch, which may reach into their neighbors by chance. */
  private void findPhrase(Letters text, int from, int to, BitSet found) {
    for (int start = from; start < to; start++) {
      for (int end = start + PHRASE_RUN; end <= to; end++) {
        if (text.isWholeWords(start, end) && !words.contains(text.text.substring(start, end))) {
          text.mark(start, end, found);
        }
      }
    }
  }

  /** The text may have been cut within a secret. */
  private static void findStartAtTheEnd(String secret, Letters text, BitSet found) {
    for (int length = MIN_LENGTH; length < Math.min(LONG_RUN, secret.length()); length++) {
      if (text.text.endsWith(secret.substring(0, length))) {
        text.mark(text.text.length() - length, text.text.length(), found);
      }
    }
  }

  /** The letters and digits of a text, in lower case, and where they are. */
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

    /** Only those that a reason may have. */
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
