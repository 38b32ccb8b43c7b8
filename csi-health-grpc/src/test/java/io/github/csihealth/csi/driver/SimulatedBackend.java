package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;

import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** The storage system of a {@link HealthServiceSimulation}, with the driver's record of it. */
final class SimulatedBackend {
  private static final int PAGE_SIZE = 100;
  private static final int UNLIMITED = Integer.MAX_VALUE;

  /** What the list source does if the backend cannot serve its later pages. */
  enum LostPages {
    NONE,
    OMITTED,
    LISTED_AS_UNKNOWN,
    THROWN
  }

  final Map<String, VolumeHealthReport> disks = new TreeMap<>();
  final Set<String> created = new TreeSet<>();

  /** The disks that only a lookup finds. */
  final Set<String> neverInventoried = new HashSet<>();

  /** The new disks that the inventory does not have yet. */
  final Set<String> notInventoriedYet = new HashSet<>();

  /** The disks that a source of faults returns although they are healthy. */
  final Set<String> closedAlerts = new HashSet<>();

  LostPages lostPages = LostPages.NONE;

  /** For how many more scans pages are lost. */
  int scansWithLostPages = UNLIMITED;

  /** After so many more requests, the backend looks empty. */
  int requestsUntilEmpty = UNLIMITED;

  int quota = UNLIMITED;
  double shareOfFailures;

  private final Random random;

  SimulatedBackend(Random random) {
    this.random = random;
  }

  void repair() {
    notInventoriedYet.clear();
    closedAlerts.clear();
    lostPages = LostPages.NONE;
    scansWithLostPages = UNLIMITED;
    requestsUntilEmpty = UNLIMITED;
    shareOfFailures = 0;
  }

  Optional<VolumeHealthReport> lookUp(String id) throws StatusException {
    return request() ? Optional.ofNullable(disks.get(id)) : Optional.empty();
  }

  Map<String, VolumeHealthReport> alerts() throws StatusException {
    var alerts = new TreeMap<>(request() ? disks : Map.<String, VolumeHealthReport>of());
    alerts.keySet().removeIf(id -> disks.get(id).isHealthy() && !closedAlerts.contains(id));
    return alerts;
  }

  Map<String, VolumeHealthReport> inventory() throws StatusException {
    List<String> ids =
        disks.keySet().stream()
            .filter(id -> !neverInventoried.contains(id) && !notInventoriedYet.contains(id))
            .toList();
    LostPages loss = scansWithLostPages-- > 0 ? lostPages : LostPages.NONE;
    var reports = new TreeMap<String, VolumeHealthReport>();
    for (int i = 0; i < ids.size(); i++) {
      if (i % PAGE_SIZE == 0 && !request()) {
        break;
      }
      if (i < PAGE_SIZE || loss == LostPages.NONE) {
        reports.put(ids.get(i), disks.get(ids.get(i)));
      } else if (loss == LostPages.LISTED_AS_UNKNOWN) {
        reports.put(ids.get(i), UNKNOWN);
      } else if (loss == LostPages.THROWN) {
        throw Status.UNAVAILABLE.asException();
      }
    }
    return reports;
  }

  /** Counts a request, and returns whether it sees the disks. */
  private boolean request() throws StatusException {
    if (quota-- <= 0) {
      throw Status.RESOURCE_EXHAUSTED.asException();
    }
    if (shareOfFailures > 0 && random.nextDouble() < shareOfFailures) {
      throw Status.UNAVAILABLE.asException();
    }
    return requestsUntilEmpty-- > 0;
  }
}
