package io.github.csihealth.csi.mount.internal.device;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The I/O statistics of one block device, from sysfs. They are unsigned and wrap around, so only
 * their changes mean something.
 *
 * @param requests the number of requests that the kernel has counted
 * @param millis the time that the completed requests took
 * @param isOnlyWriting whether no request in flight is a read. A discard counts as a write
 */
record Counters(long requests, long millis, long inFlight, boolean isOnlyWriting) {

  static final Counters NONE = new Counters(0, 0, 0, true);

  /** The positions for reads, writes, discards and flushes in {@code stat}. */
  private static final List<Integer> REQUESTS = List.of(0, 4, 11, 15);

  private static final List<Integer> MILLIS = List.of(3, 7, 14, 16);
  private static final int IN_FLIGHT = 8;

  private static final Splitter WORDS = Splitter.on(' ').omitEmptyStrings();

  static Counters of(Device device) throws IOException {
    if (device.home().isEmpty()) {
      return NONE;
    }
    Path home = device.home().get();
    List<Long> stat = numbers(home, "stat");
    long requests = sum(stat, REQUESTS);
    long millis = sum(stat, MILLIS);
    long inFlight = at(stat, IN_FLIGHT);
    if (inFlight == 0 || hidesCompletions(device)) {
      return new Counters(requests, millis, 0, true);
    }
    List<Long> readsAndWrites = numbers(home, "inflight");
    boolean isOnlyWriting = at(readsAndWrites, 0) == 0 && at(readsAndWrites, 1) > 0;
    return new Counters(requests, millis, inFlight, isOnlyWriting);
  }

  /**
   * Whether these counters reflect the requests of the device. If not, it may be busy although they
   * do not change.
   */
  boolean areKeptBy(Device device) throws IOException {
    return hasRequests() || (requests != 0 && !hasStatisticsOff(device));
  }

  boolean hasRequests() {
    return inFlight != 0;
  }

  /**
   * Whether a request has completed since the earlier sample. Before Linux 6.5, device-mapper and
   * MD count a request when it starts, so a count that has grown only as much as the requests in
   * flight shows no completion.
   */
  boolean hasCompletedSince(Counters earlier) {
    long counted = requests - earlier.requests;
    return millis != earlier.millis || (counted != 0 && counted != inFlight - earlier.inFlight);
  }

  /** Whether a request that was in flight in the earlier sample has been waiting ever since. */
  boolean isStuckSince(Counters earlier) {
    return earlier.hasRequests() && hasRequests() && !hasCompletedSince(earlier);
  }

  /**
   * Whether the device may show requests in flight without counting their completion. With
   * statistics off, older kernels still show the requests in a hardware queue.
   */
  private static boolean hidesCompletions(Device device) throws IOException {
    return hasStatisticsOff(device) && wholeDisk(device).resolve("mq").toFile().exists();
  }

  private static boolean hasStatisticsOff(Device device) throws IOException {
    return Sysfs.common(wholeDisk(device), "queue/iostats").equals("0");
  }

  private static Path wholeDisk(Device device) {
    Path home = device.home().orElseThrow();
    return device.isPartition() ? home.resolve("..").normalize() : home;
  }

  private static long sum(List<Long> numbers, List<Integer> positions) {
    long sum = 0;
    for (int position : positions) {
      sum += at(numbers, position);
    }
    return sum;
  }

  /** Returns the counter at a position, or 0 if it is absent: older kernels have fewer counters. */
  private static long at(List<Long> numbers, int position) {
    return position < numbers.size() ? numbers.get(position) : 0;
  }

  private static List<Long> numbers(Path home, String name) throws IOException {
    var numbers = new ArrayList<Long>();
    for (String word : WORDS.split(Sysfs.common(home, name))) {
      try {
        numbers.add(Long.parseUnsignedLong(word));
      } catch (NumberFormatException e) {
        throw new IOException(name + " is not a list of numbers", e);
      }
    }
    return numbers;
  }
}
