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

/** Generates reasons and messages up to, and just beyond, a size limit in bytes. */
enum TextLimit {
  KUBERNETES(256, 1024),
  CSI(128, 128);

  private static final String LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  private static final String DIGITS = "0123456789";

  /** A longer text repeats so many random characters, so that it is quick to shrink. */
  private static final int MAX_PATTERN_LENGTH = 12;

  private final int reasonBytes;
  private final int messageBytes;

  TextLimit(int reasonBytes, int messageBytes) {
    this.reasonBytes = reasonBytes;
    this.messageBytes = messageBytes;
  }

  /**
   * Most reasons are among a few, so that independent conditions often share one. jqwik fails a
   * property whose assumption holds in fewer than one of seven tries.
   */
  Arbitrary<String> reasons() {
    return mix(commonReasons(), anyReasons(), boundaryReasons());
  }

  Arbitrary<String> messages() {
    return mix(commonMessages(), anyMessages(), boundaryMessages());
  }

  record Texts(String reason, String message) {}

  /**
   * The texts of the edge cases. Each pairs a boundary with a common text, because jqwik spends
   * about a quarter of its tries on edge cases, which should often share a text too.
   */
  List<Texts> boundaryTexts() {
    return Stream.concat(
            boundaryReasons().stream().map(reason -> new Texts(reason, "")),
            boundaryMessages().stream().map(message -> new Texts("ReplicaDown", message)))
        .toList();
  }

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

  /** Kubernetes allows underscores after the first letter, and commas and colons inside. */
  private Arbitrary<String> anyReasons() {
    String last = LETTERS + DIGITS + (this == CSI ? "" : "_");
    String inner = last + (this == CSI ? "" : ",:");
    return Combinators.combine(
            Arbitraries.of(LETTERS.toCharArray()),
            repeated(Arbitraries.of(inner.toCharArray()).map(String::valueOf), reasonBytes - 2),
            Arbitraries.of(last.toCharArray()))
        .as((first, middle, end) -> first + middle + end);
  }

  private List<String> boundaryReasons() {
    return List.of(
        "R",
        "z9",
        this == CSI ? "aZ0" : "a,:_",
        "R".repeat(reasonBytes - 1),
        "R".repeat(reasonBytes));
  }

  /** A message is any Unicode text. Its characters take one to four bytes in UTF-8. */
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
        "m".repeat(messageBytes - 3) + "€",
        "💾".repeat(messageBytes / 4));
  }

  /** Generates texts of up to so many bytes. Two in three are short. */
  private static Arbitrary<String> repeated(Arbitrary<String> characters, int maxBytes) {
    Arbitrary<Integer> sizes =
        Arbitraries.frequencyOf(Tuple.of(2, uniform(0, 24)), Tuple.of(1, uniform(0, maxBytes)));
    return Combinators.combine(characters.list().ofMinSize(1).ofMaxSize(MAX_PATTERN_LENGTH), sizes)
        .as(TextLimit::fill);
  }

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
        Tuple.of(1, "💾".repeat(messageBytes / 4)));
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
            "m" + "💾".repeat(messageBytes / 4),
            "two\nlines\0" + "m".repeat(messageBytes)));
  }
}
