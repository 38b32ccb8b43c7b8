package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.fixtures.Pvcs.at;
import static io.github.csihealth.reconcile.fixtures.Pvcs.failedSince;
import static io.github.csihealth.reconcile.fixtures.Pvcs.healthy;
import static io.github.csihealth.reconcile.fixtures.Pvcs.restored;
import static io.github.csihealth.reconcile.fixtures.Pvcs.unhealthyBetween;
import static io.github.csihealth.reconcile.fixtures.Pvcs.volumeOf;
import static io.github.csihealth.reconcile.fixtures.Pvcs.vsphere;
import static io.github.csihealth.reconcile.fixtures.Pvcs.withNodeReports;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/**
 * Plays random histories in which a controller replaces each PVC that the rules on its age and on
 * outages call safe. They see only stored health, while the test knows which disks are really dead.
 */
@Tag("exhaustive")
class ObservedFailuresHistoryTest {

  enum Episode {
    OUTAGE,
    BLIP,
    RESTORE,
    DEAD_DISK,
    OUTAGE_WITH_DEAD_DISK
  }

  @Property
  void allDeadDisksAndNoOthersAreReplaced(
      @ForAll @Size(min = 1, max = 12) List<Episode> episodes,
      @ForAll @IntRange(min = 2, max = 15) int volumes,
      @ForAll Random random) {
    var cluster = new ClusterSimulation(volumes, random);
    episodes.forEach(cluster::play);
    cluster.play(Episode.DEAD_DISK);
  }

  private static final class ClusterSimulation {
    private static final int MIN_AGE = 5;
    private static final int SETTLE_TIME = 10;

    private final Random random;
    private final Map<String, Claim> claims = new TreeMap<>();
    private final Map<String, Claim> cache = new TreeMap<>();
    private final Set<String> dead = new HashSet<>();
    private ObservedFailuresFixture guard = new ObservedFailuresFixture();
    private final Set<String> undelivered = new HashSet<>();

    /** In minutes, like all times here. */
    private int now;

    private int uids;

    /** The end of the latest gap in the watch, which a restart or a broken connection causes. */
    private int watchResumesAt = -1;

    ClusterSimulation(int volumes, Random random) {
      this.random = random;
      IntStream.range(0, volumes).forEach(i -> store(healthy(newUid())));
      store(failedSince("b-other-driver-0", 0));
      store(failedSince("b-other-driver-1", 0));
    }

    private boolean isWatching() {
      return now >= watchResumesAt;
    }

    /** The first letter of a UID is the driver. */
    private String newUid() {
      return "a" + uids++;
    }

    void play(Episode episode) {
      var volumes =
          new ArrayList<>(claims.keySet().stream().filter(uid -> uid.startsWith("a")).toList());
      Collections.shuffle(volumes, random);
      String one = volumes.get(0);
      List<String> some = volumes.subList(0, random.nextInt(2, volumes.size() + 1));
      switch (episode) {
        case OUTAGE -> outage(some);
        case BLIP -> {
          store(failedSince(one, now));
          passMinutes(random.nextInt(MIN_AGE));
          store(healthy(one));
        }
        case RESTORE -> replace(one, restoredCopy());
        case DEAD_DISK -> {
          dead.add(one);
          store(failedSince(one, now));
        }
        case OUTAGE_WITH_DEAD_DISK -> {
          dead.add(one);
          outage(some);
        }
      }
      passMinutes(random.nextInt(30));
      // Once the watch works, a dead disk must be replaced within these two waits.
      int deadline = Math.max(now, watchResumesAt) + MIN_AGE + SETTLE_TIME;
      while (!dead.isEmpty() && now < deadline) {
        runOneMinute();
      }
      assertThat(dead).as("dead disks that were not replaced").isEmpty();
    }

    private Claim restoredCopy() {
      return switch (random.nextInt(3)) {
        case 0 -> vsphere(newUid(), /* created= */ now, "inaccessible", /* since= */ now - 60);
        case 1 -> restored(newUid(), /* created= */ now, /* since= */ now - 60);
        default ->
            withNodeReports(newUid(), /* created= */ now, unhealthyBetween(now - 60, now - 1));
      };
    }

    /**
     * Fails the volumes one by one, less than the minimum age apart. Later, those that are not dead
     * recover one by one, less than the settle time apart.
     */
    private void outage(List<String> volumes) {
      for (String uid : volumes) {
        store(failedSince(uid, now));
        passMinutes(random.nextInt(MIN_AGE));
      }
      passMinutes(random.nextInt(120));
      Collections.shuffle(volumes, random);
      for (String uid : volumes.stream().filter(uid -> !dead.contains(uid)).toList()) {
        store(healthy(uid));
        passMinutes(random.nextInt(SETTLE_TIME));
      }
    }

    /** Lets the controller run. In about one minute of 25, a gap of up to an hour begins. */
    private void passMinutes(int minutes) {
      for (int i = 0; i < minutes; i++) {
        if (isWatching() && random.nextInt(25) == 0) {
          watchResumesAt = now + 1 + random.nextInt(60);
          if (random.nextBoolean()) { // A restart; otherwise only the watch breaks.
            guard = new ObservedFailuresFixture();
            undelivered.addAll(claims.keySet());
          }
        }
        runOneMinute();
      }
    }

    private void runOneMinute() {
      now++;
      if (!isWatching()) {
        return;
      }
      if (now == watchResumesAt) {
        relist();
      }
      for (Claim claim : List.copyOf(claims.values())) {
        if (guard
            .checkAgeAndOutage(
                claim, Set.of(INACCESSIBLE, DEGRADED), Duration.ofMinutes(MIN_AGE), at(now))
            .isSafe()) {
          assertThat(dead.remove(claim.uid()))
              .as("%s, deleted in minute %s, was dead", claim, now)
              .isTrue();
          replace(claim.uid(), healthy(newUid()));
        }
      }
    }

    private void relist() {
      for (Claim cached : cache.values()) {
        if (!claims.containsKey(cached.uid())) {
          guard.forget(cached, at(now));
        }
      }
      cache.clear();
      cache.putAll(claims);
      // Like an informer, deliver only what changed.
      for (Claim claim : claims.values()) {
        if (undelivered.remove(claim.uid())) {
          guard.observe(volumeOf(claim));
          guard.observeListed(claim, at(now));
        }
      }
    }

    private void replace(String uid, Claim next) {
      claims.remove(uid);
      if (isWatching()) {
        guard.forget(cache.remove(uid), at(now));
      }
      store(next);
    }

    private void store(Claim claim) {
      claims.put(claim.uid(), claim);
      if (isWatching()) {
        cache.put(claim.uid(), claim);
        guard.observe(volumeOf(claim));
        guard.observe(claim, at(now));
      } else {
        undelivered.add(claim.uid());
      }
    }
  }
}
