package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.fixtures.Pvcs.at;
import static io.github.csihealth.reconcile.fixtures.Pvcs.failed;
import static io.github.csihealth.reconcile.fixtures.Pvcs.healthy;
import static io.github.csihealth.reconcile.fixtures.Pvcs.node;
import static io.github.csihealth.reconcile.fixtures.Pvcs.onNodes;
import static io.github.csihealth.reconcile.fixtures.Pvcs.restored;
import static io.github.csihealth.reconcile.fixtures.Pvcs.volumeOf;
import static io.github.csihealth.reconcile.fixtures.Pvcs.vsphere;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ActionGuard;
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
 * A controller deletes whatever the default guard calls safe. Only the test knows which disk is
 * dead.
 */
@Tag("exhaustive")
@SuppressWarnings("deprecation") // Released API must keep working.
class ActionGuardHistoryTest {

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
    var world = new World(volumes, random);
    episodes.forEach(world::play);
    world.play(Episode.DEAD_DISK);
  }

  private static final class World {
    private final Random random;
    private final Map<String, Claim> claims = new TreeMap<>();
    private final Map<String, Claim> cache = new TreeMap<>();
    private final Set<String> dead = new HashSet<>();
    private ActionGuard guard = new ActionGuard();
    private final Set<String> undelivered = new HashSet<>();
    private int now;
    private int uids;
    private int downUntil = -1;

    World(int volumes, Random random) {
      this.random = random;
      IntStream.range(0, volumes).forEach(i -> store(healthy(newUid())));
      store(failed("b-other-driver-0", 0));
      store(failed("b-other-driver-1", 0));
    }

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
          store(failed(one, now));
          pass(random.nextInt(5));
          store(healthy(one));
        }
        case RESTORE -> replace(one, copy());
        case DEAD_DISK -> {
          dead.add(one);
          store(failed(one, now));
        }
        case OUTAGE_WITH_DEAD_DISK -> {
          dead.add(one);
          outage(some);
        }
      }
      pass(random.nextInt(30));
      // With the controller up, the minimum age and the settle time are enough.
      int deadline = Math.max(now, downUntil) + 15;
      while (!dead.isEmpty() && now < deadline) {
        tick();
      }
      assertThat(dead).as("dead disks that were not replaced").isEmpty();
    }

    private Claim copy() {
      return switch (random.nextInt(3)) {
        case 0 -> vsphere(newUid(), now, "inaccessible", now - 60);
        case 1 -> restored(newUid(), now, now - 60);
        default -> onNodes(newUid(), now, node("unhealthy", now - 60, now - 1));
      };
    }

    /**
     * Failures are reported less than the minimum age apart, recoveries less than the settle time.
     */
    private void outage(List<String> volumes) {
      for (String uid : volumes) {
        store(failed(uid, now));
        pass(random.nextInt(5));
      }
      pass(random.nextInt(120));
      Collections.shuffle(volumes, random);
      for (String uid : volumes.stream().filter(uid -> !dead.contains(uid)).toList()) {
        store(healthy(uid));
        pass(random.nextInt(10));
      }
    }

    private void pass(int minutes) {
      for (int i = 0; i < minutes; i++) {
        if (now >= downUntil && random.nextInt(25) == 0) {
          downUntil = now + 1 + random.nextInt(60);
          if (random.nextBoolean()) { // A restart; otherwise only the watch breaks.
            guard = new ActionGuard();
            undelivered.addAll(claims.keySet());
          }
        }
        tick();
      }
    }

    private void tick() {
      if (++now < downUntil) {
        return;
      }
      if (now == downUntil) {
        relist();
      }
      for (Claim claim : List.copyOf(claims.values())) {
        if (guard
            .checkLoneFailure(claim, Set.of(INACCESSIBLE, DEGRADED), Duration.ofMinutes(5), at(now))
            .isSafe()) {
          assertThat(dead.remove(claim.uid()))
              .as("%s, deleted in minute %s, was dead", claim, now)
              .isTrue();
          replace(claim.uid(), healthy(newUid()));
        }
      }
    }

    private void relist() {
      cache.keySet().removeAll(claims.keySet());
      cache.values().forEach(gone -> guard.forget(gone, at(now)));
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
      if (now >= downUntil) {
        guard.forget(cache.remove(uid), at(now));
      }
      store(next);
    }

    private void store(Claim claim) {
      claims.put(claim.uid(), claim);
      if (now >= downUntil) {
        cache.put(claim.uid(), claim);
        guard.observe(volumeOf(claim));
        guard.observe(claim, at(now));
      } else {
        undelivered.add(claim.uid());
      }
    }
  }
}
