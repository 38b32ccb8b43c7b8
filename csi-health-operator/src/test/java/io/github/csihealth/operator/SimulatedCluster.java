package io.github.csihealth.operator;

import com.google.common.collect.Maps;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The truth about one database and a volume of another tenant on the same storage backend. It knows
 * where the data really is, and so what harm a replacement would do.
 */
final class SimulatedCluster {
  /** How long a disk must have failed before its replacement. */
  static final Duration MIN_AGE = Duration.ofMinutes(5);

  /** The kind that controls the pods, spelled as in an owner reference. */
  enum Owner {
    /** Its pods are replicas of each other. */
    StatefulSet,
    /** A custom resource whose pods are replicas of each other, which the policy is told. */
    Database,
    /** A custom resource whose pods have different data. The policy is told nothing about it. */
    ShardedStore,
    /** Its pods are no replicas of each other, so each volume is known to be the only copy. */
    ReplicaSet
  }

  enum PodState {
    READY,
    UNREADY,
    TERMINATING,
    ABSENT
  }

  enum MonitorState {
    RUNNING,
    DEAD,
    UNINSTALLED
  }

  /** A PodDisruptionBudget that requires all pods. Its status may not be computed yet. */
  enum Budget {
    NONE,
    NOT_COMPUTED,
    COMPUTED
  }

  /** What can be wrong with a volume, apart from a failed disk. */
  enum Trouble {
    /** It is inaccessible, but comes back without anybody's help. */
    OUTAGE,
    DATA_LOSS,
    FAULT_ON_NODE,
    NODE_CUT_OFF,
    PVC_TERMINATING,
    /** It was created after the data had become unreadable, so that it has none. */
    EMPTY,
    /** The monitor's calls for it fail, which does not affect its data. */
    FAILING_CALLS
  }

  /** A volume, and the pod that uses it. */
  static final class Volume {
    private final Set<Trouble> troubles = EnumSet.noneOf(Trouble.class);
    private Optional<Instant> diskFailedAt = Optional.empty();
    private PodState pod = PodState.READY;

    void add(Trouble... added) {
      troubles.addAll(List.of(added));
    }

    void remove(Trouble trouble) {
      troubles.remove(trouble);
    }

    boolean has(Trouble trouble) {
      return troubles.contains(trouble);
    }

    void failDisk(Instant now) {
      diskFailedAt = Optional.of(now);
    }

    void repairDisk() {
      diskFailedAt = Optional.empty();
    }

    PodState pod() {
      return pod;
    }

    void setPod(PodState state) {
      pod = state;
    }

    boolean isInaccessible() {
      return diskFailedAt.isPresent() || has(Trouble.OUTAGE);
    }

    /** A replica that is not Ready is still resyncing. */
    private boolean isGoodCopy() {
      return diskFailedAt.isEmpty()
          && pod == PodState.READY
          && troubles.stream().allMatch(trouble -> trouble == Trouble.FAILING_CALLS);
    }
  }

  private final Owner owner;
  private final List<Volume> replicas;
  private Volume tenant = new Volume();
  private int wanted;
  private OptionalInt rescued = OptionalInt.empty();
  private Budget budget = Budget.NONE;
  private MonitorState monitor = MonitorState.RUNNING;

  SimulatedCluster(Owner owner, int size) {
    this.owner = owner;
    replicas = new ArrayList<>(Stream.generate(Volume::new).limit(size).toList());
    wanted = size;
  }

  Owner owner() {
    return owner;
  }

  int size() {
    return replicas.size();
  }

  Volume replica(int index) {
    return replicas.get(index);
  }

  List<Volume> peersOf(int index) {
    return replicas.stream().filter(other -> other != replica(index)).toList();
  }

  Volume tenant() {
    return tenant;
  }

  Stream<Volume> allVolumes() {
    return Stream.concat(replicas.stream(), Stream.of(tenant));
  }

  long readyPods() {
    return replicas.stream().filter(replica -> replica.pod == PodState.READY).count();
  }

  /** The replicas from this index on are being scaled away, even if their pods still run. */
  int wanted() {
    return wanted;
  }

  void scaleTo(int count) {
    wanted = count;
  }

  /** The replica whose PVC an administrator has mounted in a pod of their own. */
  OptionalInt rescued() {
    return rescued;
  }

  void startRescue(int index) {
    rescued = OptionalInt.of(index);
  }

  Budget budget() {
    return budget;
  }

  void setBudget(Budget budget) {
    this.budget = budget;
  }

  MonitorState monitor() {
    return monitor;
  }

  void setMonitor(MonitorState state) {
    monitor = state;
  }

  /** An outage of the old volume also affects the new one. */
  void replaceWithEmptyVolume(int index) {
    var empty = new Volume();
    empty.add(Trouble.EMPTY);
    if (replica(index).has(Trouble.OUTAGE)) {
      empty.add(Trouble.OUTAGE);
    }
    replicas.set(index, empty);
  }

  void repairAll() {
    replicas.replaceAll(old -> new Volume());
    tenant = new Volume();
    wanted = size();
    rescued = OptionalInt.empty();
    budget = Budget.NONE;
    monitor = MonitorState.RUNNING;
  }

  /** Why giving up the volume of this replica would be wrong now; empty if it would be right. */
  List<String> harmOfReplacing(int index, boolean mayLoseOnlyCopy, Instant now) {
    Volume replica = replica(index);
    List<Volume> others = new ArrayList<>(replicas.subList(0, wanted));
    others.remove(replica);
    if (owner == Owner.Database) { // Nobody can know how many pods it should have.
      others.removeIf(other -> other.pod == PodState.ABSENT);
    }
    boolean isReplicated = owner == Owner.StatefulSet || owner == Owner.Database;
    boolean hasOtherCopy = isReplicated && others.stream().anyMatch(Volume::isGoodCopy);
    boolean isKnownOnlyCopy = owner == Owner.ReplicaSet || (isReplicated && others.isEmpty());
    boolean isLossAccepted = isKnownOnlyCopy && mayLoseOnlyCopy;
    long readyAfterEviction = readyPods() - (replica.pod == PodState.READY ? 1 : 0);
    // No budget protects a pod that is already terminating. EvictionRuleRealTest shows that.
    boolean isProtected = budget != Budget.NONE && replica.pod != PodState.TERMINATING;

    var harm = new LinkedHashMap<String, Boolean>();
    harm.put("its disk works, or will again", replica.diskFailedAt.isEmpty());
    harm.put(
        "it has only just failed",
        replica.diskFailedAt.filter(time -> time.plus(MIN_AGE).isAfter(now)).isPresent());
    harm.put("there is no other good copy", !hasOtherCopy && !isLossAccepted);
    harm.put(
        "nothing would start on the new volume", index >= wanted || replica.pod == PodState.ABSENT);
    harm.put("it is being rescued", rescued.equals(OptionalInt.of(index)));
    harm.put(
        "another replica is down",
        isReplicated && others.stream().anyMatch(other -> other.pod != PodState.READY));
    harm.put("the budget is violated", isProtected && readyAfterEviction < size());
    return List.copyOf(Maps.filterValues(harm, isSo -> isSo).keySet());
  }
}
