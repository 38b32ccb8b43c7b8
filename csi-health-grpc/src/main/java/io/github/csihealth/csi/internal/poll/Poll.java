package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import java.time.Duration;
import java.util.Collection;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * The input of one poll of a controller plugin.
 *
 * @param driver what the driver supports, according to this poll's capabilities call
 * @param volumes the handles of the volumes to poll. This is a view that may have duplicates,
 *     because a copy is costly
 * @param unhealthy the handles of the volumes that have stored conditions
 * @param spread the time over which to spread the calls, if each volume gets its own call
 * @param followsPause whether the previous poll told the caller to wait for its whole list interval
 */
record Poll(
    ControllerFeatures driver,
    FluentIterable<String> volumes,
    Collection<String> unhealthy,
    Duration spread,
    boolean followsPause) {

  /**
   * Returns a poll of the bound volumes. If the driver can list, the unhealthy volumes count as
   * polled too, because each one that a list omits gets a call, whether or not it is bound. A
   * driver without a list is called only for the bound volumes.
   */
  static Poll of(
      ControllerFeatures driver,
      Collection<String> bound,
      Collection<String> unhealthy,
      Duration spread,
      boolean followsPause) {
    Iterable<String> polled = driver.canList() ? Iterables.concat(bound, unhealthy) : bound;
    return new Poll(driver, FluentIterable.from(polled), unhealthy, spread, followsPause);
  }

  Stream<String> streamVolumes() {
    return StreamSupport.stream(volumes.spliterator(), /* parallel= */ false);
  }
}
