package io.github.csihealth.csi.simulation;

import static io.grpc.Status.Code.OK;

import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.grpc.Status.Code;
import java.util.List;
import java.util.function.DoubleFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** A driver, its backend and its poller. By default, the sidecar polls a driver without lists. */
final class Scenario {
  static final int SEED = Integer.getInteger("csihealth.pollerSeed", 1);

  /** Decides how the call for a volume ends. */
  interface Backend {
    Code respond(int volume, double minute);
  }

  /** Selects volumes, depending on the time. */
  interface Volumes {
    boolean include(int volume, double minute);
  }

  private List<Object> label = List.of();
  private final int size;
  private Rpcs rpcs = Rpcs.GET;
  private Host host = Host.SIDECAR;
  private Backend backend = (volume, minute) -> OK;
  private DoubleFunction<Code> listCode = minute -> OK;
  private Volumes withPvc = (volume, minute) -> true;
  private IntPredicate isUnhealthyButUnlisted = volume -> false;
  private IntPredicate isWatched = volume -> true;

  /** Creates a scenario with this many volumes, which are numbered from 0. */
  Scenario(int size) {
    this.size = size;
  }

  /** Adds values that only identify the scenario in the message of a failed assertion. */
  Scenario labeled(Object... values) {
    label = List.of(values);
    return this;
  }

  Scenario offering(Rpcs value) {
    rpcs = value;
    return this;
  }

  Scenario polledBy(Host value) {
    host = value;
    return this;
  }

  Scenario endingGetsWith(Backend value) {
    backend = value;
    return this;
  }

  /** Fails the calls for these volumes, and lets all others succeed. */
  Scenario failing(Code code, Volumes down) {
    return endingGetsWith((volume, minute) -> down.include(volume, minute) ? code : OK);
  }

  /** Sets how a list ends at each minute. */
  Scenario endingListsWith(DoubleFunction<Code> value) {
    listCode = value;
    return this;
  }

  /** Limits the volumes that have a PVC, and are therefore polled. */
  Scenario havingPvc(Volumes value) {
    withPvc = value;
    return this;
  }

  /** Gives these volumes a stored fault, and omits them from lists. */
  Scenario unhealthyButUnlisted(IntPredicate value) {
    isUnhealthyButUnlisted = value;
    return this;
  }

  /** Limits the volumes whose waits are measured. */
  Scenario watching(IntPredicate value) {
    isWatched = value;
    return this;
  }

  /** Polls from minute 0, and measures the waits for faults that begin between these minutes. */
  Outcome measureWaitsBetween(double from, double to) {
    return new PollerSimulation(this, from, to).run();
  }

  /** Polls from minute 0, and measures the wait from this minute until each volume is checked. */
  Outcome measureWaitFrom(double minute) {
    return measureWaitsBetween(minute, minute);
  }

  /** Stops watching all volumes, and polls from minute 0 to this one, to count only the calls. */
  Outcome countCallsUntil(double minute) {
    return watching(volume -> false).measureWaitsBetween(0, minute);
  }

  int size() {
    return size;
  }

  Host host() {
    return host;
  }

  boolean isNode() {
    return rpcs == Rpcs.NODE;
  }

  ControllerGetCapabilitiesResponse controllerCapabilities() {
    return rpcs.capabilities;
  }

  Code codeOfGet(int volume, double minute) {
    return backend.respond(volume, minute);
  }

  Code codeOfList(double minute) {
    return listCode.apply(minute);
  }

  boolean hasPvc(int volume, double minute) {
    return withPvc.include(volume, minute);
  }

  boolean isWatched(int volume) {
    return isWatched.test(volume);
  }

  /** Whether lists omit the volume although it has a stored fault, as they do after a recovery. */
  boolean isUnhealthyButUnlisted(int volume) {
    return isUnhealthyButUnlisted.test(volume);
  }

  List<String> handles(IntPredicate included) {
    return IntStream.range(0, size).filter(included).mapToObj(Integer::toString).toList();
  }

  @Override
  public String toString() {
    return "%s volumes, %s, %s, %s, seed %s".formatted(size, rpcs, host, label, SEED);
  }
}
