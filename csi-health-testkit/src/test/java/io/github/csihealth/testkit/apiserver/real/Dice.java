package io.github.csihealth.testkit.apiserver.real;

import java.util.Collections;
import java.util.List;
import java.util.Random;

/** Seeded random choices. A value that is listed twice is twice as likely. */
final class Dice {
  private final Random random;

  Dice(long seed) {
    random = new Random(seed);
  }

  boolean oneIn(int times) {
    return below(times) == 0;
  }

  boolean coinFlip() {
    return random.nextBoolean();
  }

  int below(int bound) {
    return random.nextInt(bound);
  }

  <T> T oneOf(List<T> values) {
    return values.get(below(values.size()));
  }

  String oneOf(String... values) {
    return oneOf(List.of(values));
  }

  void shuffle(List<?> values) {
    Collections.shuffle(values, random);
  }
}
