package io.github.csihealth.examples.remediator;

import com.google.common.base.Throwables;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Comparators;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseList;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Delays a replacement until the monitor's heartbeat vouches for the health of the PVC. */
final class FreshnessCheck {

  private static final Logger LOG = LoggerFactory.getLogger(FreshnessCheck.class);
  private static final Duration FIRST_RETRY = Duration.ofSeconds(1);

  private final KubernetesClient client;
  private final HeartbeatPolicy policy;
  private final Set<String> forbiddenScopes = new HashSet<>();

  /** By PVC version. Any change makes a PVC stale for a few seconds, so it resets the backoff. */
  private final Cache<String, Instant> waitingSince =
      CacheBuilder.newBuilder().maximumSize(1000).build();

  private final Cache<String, List<Instant>> renewalsWhenDue =
      CacheBuilder.newBuilder().expireAfterAccess(Duration.ofMinutes(5)).build();

  FreshnessCheck(KubernetesClient client, HeartbeatPolicy policy) {
    this.client = client;
    this.policy = policy;
  }

  /** Why this version of the PVC has to wait, if it does. */
  Optional<String> blocking(PersistentVolumeClaim claim, PersistentVolume volume) {
    List<Heartbeat> heartbeats;
    try {
      heartbeats = heartbeats();
    } catch (KubernetesClientException e) {
      LOG.warn("cannot list heartbeat Leases: {}", Throwables.getRootCause(e).toString());
      return Optional.of("The heartbeat Leases cannot be read, so the health may be stale");
    }
    // A heartbeat does not detect an outdated copy of the PVC, so read the PVC after it.
    PersistentVolumeClaim live = client.resource(claim).get();
    if (live == null || !version(live).equals(version(claim))) {
      return Optional.of("The PVC changed during the checks, which are repeated");
    }
    var bound = io.github.csihealth.model.PersistentVolume.parse(json(volume));
    Claim current = Claim.parse(json(live));
    Freshness freshness =
        Freshness.of(current, bound, heartbeats, policy.trustedNamespaces(), Instant.now());
    if (awaitsRenewal(current, bound, heartbeats) && freshness != Freshness.STALE) {
      return Optional.of("Waiting for the next heartbeat, which shows that the monitor still runs");
    }
    return switch (freshness) {
      case FRESH -> Optional.empty();
      case STALE ->
          Optional.of(
              "The health is stale. If this lasts, check the health monitor of %s and the Leases with the label %s"
                  .formatted(bound.driver(), Heartbeat.LABEL));
      case NO_HEARTBEAT ->
          policy.isRequired()
              ? Optional.of(
                  "No trusted heartbeat covers the health, and --require-heartbeat is set."
                      + " Check --heartbeat-namespace and the RBAC for Leases")
              : Optional.empty();
    };
  }

  /**
   * A dead monitor vouches for up to a minute, so only a renewal after the replacement came due
   * counts.
   */
  private boolean awaitsRenewal(
      Claim claim, io.github.csihealth.model.PersistentVolume volume, List<Heartbeat> all) {
    Instant now = Instant.now();
    List<Instant> earlier =
        renewalsWhenDue
            .asMap()
            .computeIfAbsent(
                claim.uid() + claim.health().lastTransitionTime(),
                outage -> all.stream().map(Heartbeat::renewTime).toList());
    List<Heartbeat> renewed =
        all.stream().filter(each -> !earlier.contains(each.renewTime())).toList();
    return all.stream()
        .map(each -> Set.of(each.namespace()))
        .distinct()
        .anyMatch(
            namespace ->
                Freshness.of(claim, volume, all, namespace, now) == Freshness.FRESH
                    && Freshness.of(claim, volume, renewed, namespace, now) != Freshness.FRESH);
  }

  /** When to check a blocked PVC again: after as long as it has waited already. */
  Duration backoff(PersistentVolumeClaim claim) {
    Instant now = Instant.now();
    Instant since = waitingSince.asMap().computeIfAbsent(version(claim), unused -> now);
    return Comparators.max(FIRST_RETRY, Duration.between(since, now));
  }

  private List<Heartbeat> heartbeats() {
    if (policy.trustedNamespaces().isEmpty()) {
      return list(
          "all namespaces", client.leases().inAnyNamespace().withLabel(Heartbeat.LABEL)::list);
    }
    var heartbeats = new ArrayList<Heartbeat>();
    for (String namespace : policy.trustedNamespaces()) {
      heartbeats.addAll(
          list(namespace, client.leases().inNamespace(namespace).withLabel(Heartbeat.LABEL)::list));
    }
    return heartbeats;
  }

  private List<Heartbeat> list(String scope, Supplier<LeaseList> leases) {
    try {
      return Heartbeat.parseList(json(leases.get()));
    } catch (KubernetesClientException e) {
      if (e.getCode() != 403) {
        throw e;
      }
      if (forbiddenScopes.add(scope)) {
        LOG.warn(
            "no permission to list Leases in {}, which counts as no heartbeat; see rbac.yaml",
            scope);
      }
      return List.of();
    }
  }

  private String json(Object object) {
    return client.getKubernetesSerialization().asJson(object);
  }

  private static String version(PersistentVolumeClaim claim) {
    return claim.getMetadata().getUid() + "/" + claim.getMetadata().getResourceVersion();
  }
}
