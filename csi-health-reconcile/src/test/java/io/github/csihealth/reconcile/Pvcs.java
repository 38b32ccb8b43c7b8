package io.github.csihealth.reconcile;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Bound PVCs with health in each place. Times are minutes. */
final class Pvcs {
  private Pvcs() {}

  static Instant at(int minute) {
    return Instant.parse("2026-12-01T00:00:00Z").plusSeconds(60L * minute);
  }

  static Claim healthy(String uid) {
    return claim(uid, 0, "labels", Map.of(), "null");
  }

  static Claim failed(String uid, int since) {
    return claim(uid, 0, "labels", Map.of(), inaccessible(since));
  }

  static Claim failedWithoutTime(String uid) {
    return claim(
        uid,
        0,
        "labels",
        Map.of(),
        new VolumeHealthStatus(failed(uid, 0).health().conditions(), null).toJson());
  }

  static Claim failedAndDegraded(String uid, int since) {
    var slow = new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow", "");
    return claim(uid, 0, "labels", Map.of(), failed(uid, since).health().with(slow).toJson());
  }

  static Claim restored(String uid, int created, int since) {
    return claim(
        uid, created, "labels", Map.of("velero.io/restore-name", "r"), inaccessible(since));
  }

  private static String inaccessible(int since) {
    return new VolumeHealthStatus(
            List.of(new VolumeHealthCondition(VolumeHealthStatusType.INACCESSIBLE, "Offline", "")),
            at(since))
        .toJson();
  }

  static Claim vsphere(String uid, int created, String health, int since) {
    String key = "volumehealth.storage.kubernetes.io/health";
    String time =
        DateTimeFormatter.ofPattern("EEE MMM ppd HH:mm:ss 'UTC' yyyy", Locale.ROOT)
            .format(at(since).atOffset(ZoneOffset.UTC));
    return claim(
        uid, created, "annotations", Map.of(key, health, key + "-timestamp", time), "null");
  }

  static String node(String state, int since, int lastChecked) {
    return "{\"state\": \"%s\", \"since\": \"%s\", \"lastChecked\": \"%s\"}"
        .formatted(state, at(since), at(lastChecked));
  }

  static Claim onNodes(String uid, int created, String... reports) {
    var annotations = new HashMap<String, String>();
    for (String report : reports) {
      annotations.put("csiaddons.openshift.io/volumehealth.n" + annotations.size(), report);
    }
    return claim(uid, created, "annotations", annotations, "null");
  }

  private static Claim claim(
      String uid, int created, String field, Map<String, String> entries, String health) {
    var json = JsonNodeFactory.instance.objectNode();
    entries.forEach(json::put);
    return Claim.parse(
        """
        {"metadata": {"namespace": "%1$s", "uid": "%1$s", "creationTimestamp": "%2$s", "%3$s": %4$s},
         "status": {"phase": "Bound", "healthStatus": %5$s}}
        """
            .formatted(uid, at(created), field, json, health));
  }

  /** The driver is the first letter of the UID. */
  static PersistentVolume volumeOf(Claim claim) {
    return new PersistentVolume(
        "pv", claim.uid().substring(0, 1), "", claim.uid(), true, Set.of(), VolumeMode.FILESYSTEM);
  }
}
