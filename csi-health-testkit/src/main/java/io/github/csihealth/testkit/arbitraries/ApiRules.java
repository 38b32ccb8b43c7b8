package io.github.csihealth.testkit.arbitraries;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Iterables;
import java.util.List;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;

/**
 * What an API accepts in a condition. Generates reasons and messages up to, and just beyond, that
 * API's size limits.
 */
enum ApiRules {
  KUBERNETES(/* reasonBytes= */ 256, /* messageBytes= */ 1024),
  CSI(/* reasonBytes= */ 128, /* messageBytes= */ 128);

  private static final String LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  private static final String DIGITS = "0123456789";

  private static final int MAX_SHORT_TEXT_BYTES = 24;

  /** A random text repeats a pattern of at most this many characters, so it is quick to shrink. */
  private static final int MAX_PATTERN_LENGTH = 12;

  private final int reasonBytes;
  private final int messageBytes;

  ApiRules(int reasonBytes, int messageBytes) {
    this.reasonBytes = reasonBytes;
    this.messageBytes = messageBytes;
  }

  /** Whether a storage condition may have only an access mode, or only a volume mode. */
  boolean allowsSingleMode() {
    return this == KUBERNETES;
  }

  /**
   * Generates valid reasons. Most come from a short list, so that independent conditions often
   * share a reason. A property can then assume equal reasons: jqwik fails a property whose
   * assumption holds in fewer than one of seven tries.
   */
  Arbitrary<String> reasons() {
    return mix(commonReasons(), anyReasons(), boundaryReasons());
  }

  Arbitrary<String> messages() {
    return mix(commonMessages(), anyMessages(), boundaryMessages());
  }

  record Texts(String reason, String message) {}

  /**
   * Returns the texts of the edge cases. Each pairs a boundary reason with a common message, or the
   * reverse. Only one text of each pair is a boundary, so that an edge case still often shares its
   * reason or its message with other conditions. This matters because jqwik spends about a quarter
   * of its tries on edge cases.
   */
  List<Texts> boundaryTexts() {
    return Stream.concat(
            boundaryReasons().stream().map(reason -> new Texts(reason, "")),
            boundaryMessages().stream().map(message -> new Texts("ReplicaDown", message)))
        .toList();
  }

  /** Picks a common text six times in seven, and otherwise a random text or, rarely, a boundary. */
  private static Arbitrary<String> mix(
      Arbitrary<String> common, Arbitrary<String> any, List<String> boundaries) {
    return Arbitraries.frequencyOf(
        Tuple.of(43, common.withoutEdgeCases()),
        Tuple.of(6, any.withoutEdgeCases()),
        Tuple.of(1, Boundaries.of(boundaries)));
  }

  private Arbitrary<String> commonReasons() {
    return Arbitraries.frequency(
        Tuple.of(16, "ReplicaDown"),
        Tuple.of(11, "PathsLost"),
        Tuple.of(11, "DiskSlow"),
        Tuple.of(1, "R"),
        Tuple.of(1, "replicaDown"),
        Tuple.of(1, this == CSI ? "Raid5" : "raid:5,disk_"),
        Tuple.of(2, "R".repeat(reasonBytes)));
  }

  /**
   * Generates random reasons: a letter, followed by letters and digits. Kubernetes also allows
   * underscores after the first letter, and commas and colons except at either end.
   */
  private Arbitrary<String> anyReasons() {
    String lastCharacters = LETTERS + DIGITS + (this == CSI ? "" : "_");
    String middleCharacters = lastCharacters + (this == CSI ? "" : ",:");
    int maxMiddleBytes = reasonBytes - 2; // The first and the last character take a byte each.
    return Combinators.combine(
            Arbitraries.of(LETTERS.toCharArray()),
            repeated(
                Arbitraries.of(middleCharacters.toCharArray()).map(String::valueOf),
                maxMiddleBytes),
            Arbitraries.of(lastCharacters.toCharArray()))
        .as((first, middle, last) -> first + middle + last);
  }

  private List<String> boundaryReasons() {
    return List.of(
        "R",
        "z9",
        this == CSI ? "aZ0" : "a,:_",
        "R".repeat(reasonBytes - 1),
        "R".repeat(reasonBytes));
  }

  /**
   * Generates random messages: mostly printable ASCII, with characters of one to four UTF-8 bytes.
   */
  private Arbitrary<String> anyMessages() {
    Arbitrary<Integer> codePoints =
        Arbitraries.frequencyOf(
            Tuple.of(6, uniform(' ', '~')),
            Tuple.of(1, uniform(0, 0x7f)),
            Tuple.of(1, uniform(0x80, 0x7ff)),
            Tuple.of(
                1,
                uniform(0x800, 0xffff)
                    .filter(each -> Character.getType(each) != Character.SURROGATE)),
            Tuple.of(1, uniform(0x10000, Character.MAX_CODE_POINT)));
    return repeated(codePoints.map(Character::toString), messageBytes);
  }

  private List<String> boundaryMessages() {
    return List.of(
        "",
        " ",
        "\0\r\n\u2028",
        "m".repeat(messageBytes - 1),
        "m".repeat(messageBytes),
        "m".repeat(messageBytes - 3) + "€", // The euro sign takes three bytes.
        longestEmojiMessage());
  }

  /** Returns a message of four-byte characters that is exactly at the limit. */
  private String longestEmojiMessage() {
    return "💾".repeat(messageBytes / 4);
  }

  /** Generates texts of up to {@code maxBytes} bytes. Two in three are short. */
  private static Arbitrary<String> repeated(Arbitrary<String> characters, int maxBytes) {
    Arbitrary<Integer> sizes =
        Arbitraries.frequencyOf(
            Tuple.of(2, uniform(0, MAX_SHORT_TEXT_BYTES)), Tuple.of(1, uniform(0, maxBytes)));
    return Combinators.combine(characters.list().ofMinSize(1).ofMaxSize(MAX_PATTERN_LENGTH), sizes)
        .as(ApiRules::fill);
  }

  /** Repeats the pattern until the next character would exceed the size. */
  private static String fill(List<String> pattern, int maxBytes) {
    var text = new StringBuilder();
    int bytes = 0;
    for (String character : Iterables.cycle(pattern)) {
      bytes += character.getBytes(UTF_8).length;
      if (bytes > maxBytes) {
        break;
      }
      text.append(character);
    }
    return text.toString();
  }

  private static Arbitrary<Integer> uniform(int min, int max) {
    return Arbitraries.integers().between(min, max).withDistribution(RandomDistribution.uniform());
  }

  private Arbitrary<String> commonMessages() {
    return Arbitraries.frequency(
        Tuple.of(14, ""),
        Tuple.of(11, "1 of 3 replicas is down"),
        Tuple.of(11, "2 of 3 replicas are down"),
        Tuple.of(2, "\"sda\" für 5 s 💾"),
        Tuple.of(1, " <path> & C:\\100%\n\tfailed "),
        Tuple.of(1, "m".repeat(messageBytes)),
        Tuple.of(1, longestEmojiMessage()));
  }

  Arbitrary<String> invalidReasons() {
    return Boundaries.of(
        List.of(
            "",
            "disk slow",
            "disk-slow",
            "1Disk",
            "Disk:",
            "Überhitzt",
            "R".repeat(reasonBytes + 1)));
  }

  Arbitrary<String> invalidMessages() {
    return Boundaries.of(
        List.of(
            "m".repeat(messageBytes + 1),
            "m" + longestEmojiMessage(),
            "two\nlines\0" + "m".repeat(messageBytes)));
  }
}
