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
 * @param inFlight the number of requests that have started but not completed
 * @param isOnlyWriting whether no request in flight is a read. A discard counts as a write
 */
record Counters(long requests, long millis, long inFlight, boolean isOnlyWriting) {

  /** The counters of a device that has no statistics. */
  static final Counters NONE = idle(/* requests= */ 0, /* millis= */ 0);

  /** The columns of {@code stat} that count reads, writes, discards and flushes. */
  private static final List<Integer> REQUEST_COLUMNS = List.of(0, 4, 11, 15);

  /** The columns of {@code stat} with the time spent on reads, writes, discards and flushes. */
  private static final List<Integer> MILLIS_COLUMNS = List.of(3, 7, 14, 16);

  /** The column of {@code stat} with the requests in flight. */
  private static final int IN_FLIGHT_COLUMN = 8;

  private static final Splitter WORDS = Splitter.on(' ').omitEmptyStrings();

  private static Counters idle(long requests, long millis) {
    return new Counters(requests, millis, /* inFlight= */ 0, /* isOnlyWriting= */ true);
  }

  static Counters read(Device device) throws IOException {
    if (device.sysfsDir().isEmpty()) {
      return NONE;
    }
    Path sysfsDir = device.sysfsDir().get();
    List<Long> stat = readNumbers(sysfsDir, "stat");
    long requests = sum(stat, REQUEST_COLUMNS);
    long millis = sum(stat, MILLIS_COLUMNS);
    long inFlight = at(stat, IN_FLIGHT_COLUMN);
    if (inFlight == 0 || hidesCompletions(device)) {
      return idle(requests, millis);
    }
    List<Long> readsAndWrites = readNumbers(sysfsDir, "inflight");
    long readsInFlight = at(readsAndWrites, 0);
    long writesInFlight = at(readsAndWrites, 1);
    boolean isOnlyWriting = readsInFlight == 0 && writesInFlight > 0;
    return new Counters(requests, millis, inFlight, isOnlyWriting);
  }

  /**
   * Whether the kernel updates these counters for the device. If not, the device may be busy
   * although its counters do not change.
   */
  boolean areUpdatedFor(Device device) throws IOException {
    if (hasRequestsInFlight()) {
      return true;
    }
    return requests != 0 && !hasStatisticsOff(device);
  }

  boolean hasRequestsInFlight() {
    return inFlight != 0;
  }

  /**
   * Whether a request has completed since the earlier sample. Before Linux 6.5, device-mapper and
   * MD count a request when it starts, so a count that has grown only as much as the requests in
   * flight shows no completion.
   */
  boolean hasCompletedSince(Counters earlier) {
    if (millis != earlier.millis) {
      return true;
    }
    long newlyCounted = requests - earlier.requests;
    long newlyInFlight = inFlight - earlier.inFlight;
    return newlyCounted != 0 && newlyCounted != newlyInFlight;
  }

  /** Whether a request that was in flight in the earlier sample has been waiting ever since. */
  boolean isStuckSince(Counters earlier) {
    return earlier.hasRequestsInFlight() && hasRequestsInFlight() && !hasCompletedSince(earlier);
  }

  /**
   * Whether the device may show requests in flight without counting their completion. With
   * statistics off, older kernels still show the requests in a hardware queue, which a device has
   * if it has the directory {@code mq}.
   */
  private static boolean hidesCompletions(Device device) throws IOException {
    return hasStatisticsOff(device) && wholeDisk(device).resolve("mq").toFile().exists();
  }

  private static boolean hasStatisticsOff(Device device) throws IOException {
    return Sysfs.readExpected(wholeDisk(device), "queue/iostats").equals("0");
  }

  private static Path wholeDisk(Device device) {
    Path sysfsDir = device.sysfsDir().orElseThrow();
    return device.isPartition() ? sysfsDir.resolve("..").normalize() : sysfsDir;
  }

  private static long sum(List<Long> numbers, List<Integer> columns) {
    long sum = 0;
    for (int column : columns) {
      sum += at(numbers, column);
    }
    return sum;
  }

  /** Returns the counter in a column, or 0 if it is absent: older kernels have fewer counters. */
  private static long at(List<Long> numbers, int column) {
    return column < numbers.size() ? numbers.get(column) : 0;
  }

  private static List<Long> readNumbers(Path sysfsDir, String name) throws IOException {
    var numbers = new ArrayList<Long>();
    for (String word : WORDS.split(Sysfs.readExpected(sysfsDir, name))) {
      try {
        numbers.add(Long.parseUnsignedLong(word));
      } catch (NumberFormatException e) {
        throw new IOException(name + " is not a list of numbers", e);
      }
    }
    return numbers;
  }
}
