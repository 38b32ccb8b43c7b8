package io.github.csihealth.csi.mount.internal.device;

import com.google.common.base.Splitter;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The kernel's counters for a device at one moment. Reading them needs no privilege and does no
 * I/O.
 *
 * @param completed only its changes mean something
 * @param isPending whether requests are in flight, or the device would queue them
 * @param isOnlyWriting whether the requests in flight are known to be writes alone
 * @param paths empty unless it is a multipath device without a standby path
 */
public record Activity(
    long completed, boolean isPending, boolean isOnlyWriting, List<Commands> paths) {

  /** The SCSI commands of a path. They include multipathd's tests. Other paths count none. */
  record Commands(long accepted, long rejected) {}

  /** The positions of reads, writes, discards and flushes in {@code stat}. */
  private static final List<Integer> COMPLETED = List.of(0, 4, 11, 15);

  private static final int IN_FLIGHT = 8;

  private static final int MAX_ATTEMPTS = 5;

  private static final Splitter WORDS = Splitter.on(' ').omitEmptyStrings();

  public static Activity of(Device device) throws IOException {
    long completed = 0;
    boolean isPending = device.queues();
    boolean isOnlyWriting = !isPending;
    for (Path home : countingHomes(device)) {
      List<Long> stat = numbers(home, "stat");
      for (int position : COMPLETED) {
        completed += at(stat, position);
      }
      if (at(stat, IN_FLIGHT) > 0) {
        List<Long> readsAndWrites = numbers(home, "inflight");
        isPending = true;
        isOnlyWriting &= at(readsAndWrites, 0) == 0 && at(readsAndWrites, 1) > 0;
      }
    }
    return new Activity(completed, isPending, isPending && isOnlyWriting, commandsOf(device));
  }

  /** A device without a connection may fail each request at once, and counts that as completed. */
  private static List<Path> countingHomes(Device device) {
    List<Device> counting =
        device.state() == State.WAITING
            ? device.all().filter(Device::isBottom).toList()
            : device.members();
    var homes = new ArrayList<Path>();
    counting.forEach(each -> each.home().ifPresent(homes::add));
    return homes;
  }

  /** A standby path rejects commands until a request activates it. */
  private static List<Commands> commandsOf(Device device) throws IOException {
    if (!device.isMultipath()) {
      return device.parts().size() == 1 ? commandsOf(device.parts().get(0)) : List.of();
    }
    var paths = new ArrayList<Commands>();
    for (Device path : device.parts().stream().filter(Device::isUp).toList()) {
      Path home = path.home().orElseThrow();
      if (Disks.isStandby(home)) {
        return List.of();
      }
      paths.add(commandsAt(home));
    }
    return paths;
  }

  /** A command that fails between the reads of the two counters must not count as accepted. */
  private static Commands commandsAt(Path home) throws IOException {
    long done;
    long before;
    long rejected = counter(home, "device/ioerr_cnt");
    int attempts = 0;
    do {
      before = rejected;
      done = counter(home, "device/iodone_cnt");
      rejected = counter(home, "device/ioerr_cnt");
    } while (rejected != before && ++attempts < MAX_ATTEMPTS);
    return new Commands(done - rejected, rejected);
  }

  private static long counter(Path home, String name) throws IOException {
    return at(numbers(home, name), 0);
  }

  /** Whether each path has rejected a command. */
  boolean hasRejectedSince(Activity earlier) {
    return hasPathsOf(earlier)
        && IntStream.range(0, paths.size())
            .allMatch(i -> paths.get(i).rejected > earlier.paths.get(i).rejected);
  }

  /** Whether no path has accepted a command. */
  boolean hasAcceptedNothingSince(Activity earlier) {
    return hasPathsOf(earlier)
        && IntStream.range(0, paths.size())
            .allMatch(i -> paths.get(i).accepted == earlier.paths.get(i).accepted);
  }

  private boolean hasPathsOf(Activity earlier) {
    return !paths.isEmpty() && paths.size() == earlier.paths.size();
  }

  /** Older kernels have fewer counters. */
  private static long at(List<Long> numbers, int position) {
    return position < numbers.size() ? numbers.get(position) : 0;
  }

  private static List<Long> numbers(Path home, String name) throws IOException {
    var numbers = new ArrayList<Long>();
    for (String word : WORDS.split(Sysfs.common(home, name))) {
      try {
        numbers.add(Long.decode(word));
      } catch (NumberFormatException e) {
        throw new IOException(name + " of " + Sysfs.name(home) + " is not a list of numbers", e);
      }
    }
    return numbers;
  }
}
