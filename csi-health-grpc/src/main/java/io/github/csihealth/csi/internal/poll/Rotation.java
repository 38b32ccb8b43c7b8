package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.Iterables;
import com.google.common.collect.Ordering;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Takes samples of volumes in alphabetical order, and wraps around. */
final class Rotation {

  /** The next sample starts after this handle. The empty string sorts before every handle. */
  private String last = "";

  /** Returns up to {@code count} of these volumes, beginning after the previous sample. */
  List<String> takeNext(Stream<String> volumes, int count) {
    // False sorts before true, so the volumes that have not had their turn come first.
    Comparator<String> order =
        Comparator.comparing(this::hasHadItsTurn).thenComparing(Comparator.naturalOrder());
    List<String> sample = Ordering.from(order).leastOf(volumes.iterator(), count);
    last = Iterables.getLast(sample, last);
    return sample;
  }

  private boolean hasHadItsTurn(String volume) {
    return volume.compareTo(last) <= 0;
  }
}
