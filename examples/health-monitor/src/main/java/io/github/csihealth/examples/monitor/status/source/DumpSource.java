package io.github.csihealth.examples.monitor.status.source;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.LeaseEntry;
import io.github.csihealth.examples.monitor.status.inventory.ObjectStore;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.examples.monitor.status.source.dump.DumpProblems;
import io.github.csihealth.examples.monitor.status.source.dump.DumpProblems.Level;
import io.github.csihealth.examples.monitor.status.source.dump.Dumps;
import io.github.csihealth.examples.monitor.status.source.dump.ObjectSink;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Takes a snapshot from files. */
public final class DumpSource implements ObjectSink {

  /** The command that collects a complete dump. */
  public static final String COMMAND = "kubectl get leases,pvc,pv,pods,csinodes,events -A -o json";

  private static final int MAX_NAMED_KINDS = 20;
  private static final int OBJECTS_PER_HEAP_CHECK = 10_000;

  /** The heap counts as nearly full if more than this fraction of it is used. */
  private static final double MAX_HEAP_USAGE = 0.85;

  private final Inventory objects = new Inventory();
  private final Set<Kind> kinds = EnumSet.noneOf(Kind.class);
  private final Set<String> otherKinds = new TreeSet<>();
  private int allObjects;
  private int otherObjects;

  private DumpSource() {}

  /**
   * Reads files, folders and archives.
   *
   * @param skipped receives one line for each cause for which input without health was skipped
   * @throws ExitException if no object could be read, or the input exceeds a limit
   */
  public static Snapshot read(List<Path> paths, Consumer<String> skipped) throws ExitException {
    var source = new DumpSource();
    DumpProblems problems = Dumps.read(paths, source);
    problems.lines(Level.SKIPPED).forEach(skipped);
    if (source.otherObjects > 0) {
      skipped.accept(
          source.otherObjects
              + " objects that hold no volume health: "
              + String.join(", ", Iterables.limit(source.otherKinds, MAX_NAMED_KINDS))
              + (source.otherKinds.size() > MAX_NAMED_KINDS ? " and other kinds" : ""));
    }
    return source.toSnapshot(problems);
  }

  @Override
  public void put(JsonNode object) {
    countAndFindStore(object).ifPresent(store -> store.put(object));
  }

  @Override
  public void putDeleted(JsonNode object) {
    countAndFindStore(object).ifPresent(store -> store.putDeleted(object));
  }

  @Override
  public void onList(String kind) {
    Kind.named(kind).ifPresent(kinds::add);
  }

  /**
   * Counts an object and records its kind. Returns the store for that kind; empty if the kind holds
   * no health.
   */
  private Optional<ObjectStore<?>> countAndFindStore(JsonNode object) {
    if (++allObjects % OBJECTS_PER_HEAP_CHECK == 0) {
      requireFreeHeap();
    }
    Optional<Kind> kind = Kind.of(object);
    if (kind.isPresent()) {
      kinds.add(kind.get());
    } else {
      otherObjects++;
      String name = object.path("kind").asText();
      otherKinds.add(name.isEmpty() ? "<no kind>" : name);
    }
    return kind.map(objects::of);
  }

  /**
   * Fails early if the heap is nearly full. The JVM would collect garbage for minutes before giving
   * up, and then exit without advice.
   */
  private static void requireFreeHeap() {
    if (isHeapNearlyFull()) {
      System.gc();
      if (isHeapNearlyFull()) {
        throw new OutOfMemoryError();
      }
    }
  }

  private static boolean isHeapNearlyFull() {
    Runtime jvm = Runtime.getRuntime();
    return jvm.totalMemory() - jvm.freeMemory() > MAX_HEAP_USAGE * jvm.maxMemory();
  }

  private Snapshot toSnapshot(DumpProblems problems) throws ExitException {
    List<String> errors =
        problems.lines(Level.UNREADABLE).stream().map(line -> "cannot read " + line).toList();
    if (kinds.isEmpty() && !errors.isEmpty()) {
      throw new ExitException(
          Code.USAGE, String.join("; ", errors) + "; collect a dump with: " + COMMAND);
    }
    var gaps = new ArrayList<>(problems.lines(Level.GAP));
    Set<Kind> missing = Sets.complementOf(kinds, Kind.class);
    if (!missing.isEmpty()) {
      gaps.add(
          "The dump has no %s. If it omits them, collect it with: %s"
              .formatted(
                  missing.stream().map(Kind::resource).collect(Collectors.joining(", ")), COMMAND));
    }
    List<Gap> all = gaps.stream().map(text -> Gap.of(Cause.INCOMPLETE_INPUT, text)).toList();
    return new Snapshot(objects, kinds, estimateTime(), /* isLive= */ false, all, errors);
  }

  /**
   * Estimates when the dump was taken, from the Leases that kubelets and API servers renew every
   * few seconds.
   */
  private Instant estimateTime() {
    Stream<LeaseEntry> leases = objects.leases().all().filter(DumpSource::isOfKubeletOrApiServer);
    return leases.map(LeaseEntry::renewTime).max(Comparator.naturalOrder()).orElseGet(Instant::now);
  }

  private static boolean isOfKubeletOrApiServer(LeaseEntry lease) {
    return lease.namespace().equals("kube-node-lease")
        || (lease.namespace().equals("kube-system") && lease.name().startsWith("apiserver-"));
  }
}
