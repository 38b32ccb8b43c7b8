package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;

import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.Conditions;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.NodeRig;
import io.github.csihealth.reconcile.fixtures.Rig;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Each kind of request that a controller sends, with a situation in which it is due. */
enum ControllerRequestKind {
  PVC_FAULT("PATCH .*/data/status .*Slow.*"),
  PVC_RECOVERY("PATCH .*/data/status .*\"healthStatus\":null.*"),
  PVC_HEALTHY("PATCH .*/data/status .*Healthy.*"),
  PVC_ANNOTATION("PATCH .*/data .*Slow.*"),
  PVC_CLEANUP("PATCH .*/data .*"),
  PVC_READ("PATCH .*/data/status \\{\"metadata\":\\{[^}]*}}"),
  PVC_EVENT("POST .*/events .*Slow.*"),
  PVC_EVENT_OF_AN_ENDED_FAULT("POST .*/events .*Slow.*"),
  PVC_EVENT_UPDATE("PATCH .*/events/.*Slow.*"),
  PVC_EVENT_LIST("GET .*/events\\?.*"),
  HEARTBEAT_READ("GET .*/leases/.*"),
  HEARTBEAT_CREATION("POST .*/leases .*"),
  HEARTBEAT_UPDATE("PUT .*/leases/.*"),
  POD_STATUS("PATCH .*/web/status .*Slow.*"),
  POD_STATUS_OF_ANOTHER_VOLUME("PATCH .*/web/status .*Offline.*"),
  POD_ANNOTATION("PATCH .*/web/status .*Slow.*"),
  POD_READ("GET .*/web "),
  POD_EVENT("POST .*/events .*Slow.*"),
  CSI_NODE_STATUS("PATCH .*/csinodes/.*Slow.*"),
  CSI_NODE_READ("GET .*/csinodes/.*"),
  NODE_EVENT("POST .*/events .*Slow.*");

  /**
   * A controller that is about to send the request.
   *
   * @param isDone whether the cluster has the state that the request is for
   * @param reportLaterFault reports a fault with the reason Lost, for the same object
   */
  record Situation(Rig rig, BooleanSupplier isDone, Runnable reportLaterFault) {}

  /** Matches the method, the path and the body. */
  private final String pattern;

  ControllerRequestKind(String pattern) {
    this.pattern = pattern;
  }

  boolean matches(ControllerRequest request) {
    return (request.method() + " " + request.path() + " " + request.body()).matches(pattern);
  }

  /** Sets up the situation. From then on, the log gets each line at the level INFO or above. */
  Situation setUp(List<String> log) {
    BiConsumer<Level, Supplier<String>> logger =
        (level, message) -> {
          if (level != Level.DEBUG) {
            log.add(message.get());
          }
        };
    Situation situation =
        name().matches("PVC.*|HEARTBEAT.*") ? setUpPvcController(logger) : setUpNode(logger);
    log.clear();
    return situation;
  }

  private Situation setUpPvcController(BiConsumer<Level, Supplier<String>> logger) {
    var rig = new ControllerRig("data");
    rig.options.log(logger).explicitHealth(this == PVC_HEALTHY);
    rig.restart();
    return new Situation(rig, makeDue(rig), () -> rig.report("data", LOST));
  }

  private BooleanSupplier makeDue(ControllerRig rig) {
    switch (this) {
      case PVC_FAULT -> {
        rig.report("data", SLOW);
        return () -> rig.stored("data").conditions().equals(SLOW.conditions());
      }
      case PVC_RECOVERY -> {
        store(rig, SLOW);
        rig.report("data", HEALTHY);
        return () -> rig.stored("data").conditions().isEmpty();
      }
      case PVC_HEALTHY -> {
        rig.report("data", HEALTHY);
        return () -> rig.stored("data").isReportedHealthy();
      }
      case PVC_ANNOTATION -> {
        annotateOnly(rig);
        rig.report("data", SLOW);
        return () -> rig.stored("data").conditions().equals(SLOW.conditions());
      }
      case PVC_CLEANUP -> {
        annotateOnly(rig);
        store(rig, SLOW);
        rig.api.gateEnabled = true;
        rig.options.annotations(false);
        rig.restart();
        rig.report("data", SLOW);
        return () -> rig.api.addedAnnotations("data").isEmpty();
      }
      case PVC_READ -> {
        rig.isWatching = false;
        store(rig, SLOW);
        rig.api.stripHealth("data");
        rig.run(49); // A cache that lags for a minute is read past.
        return () -> rig.stored("data").conditions().equals(SLOW.conditions());
      }
      case PVC_EVENT -> {
        rig.report("data", SLOW);
        return () -> rig.events("data").equals(List.of("Abnormal 1"));
      }
      case PVC_EVENT_OF_AN_ENDED_FAULT -> {
        rig.report("data", SLOW);
        rig.report("data", HEALTHY);
        return () -> rig.events("data").equals(List.of("Abnormal 1", "Recovered 1"));
      }
      case PVC_EVENT_UPDATE -> {
        store(rig, SLOW);
        store(rig, HEALTHY);
        rig.report("data", SLOW);
        return () -> rig.events("data").toString().matches(".*Abnormal \\d]");
      }
      case PVC_EVENT_LIST -> {
        rig.api.gateEnabled = false; // So that only the Event shows the earlier fault.
        store(rig, OFFLINE);
        rig.api.gateEnabled = true;
        rig.restartWithoutRunning();
        rig.report("data", HEALTHY);
        return () -> rig.events("data").equals(List.of("Abnormal 1", "Recovered 1"));
      }
      default -> {
        return makeHeartbeatDue(rig);
      }
    }
  }

  private BooleanSupplier makeHeartbeatDue(ControllerRig rig) {
    rig.options.heartbeat("storage", Duration.ofMinutes(5));
    if (this != HEARTBEAT_CREATION) {
      rig.restart();
    }
    rig.restartWithoutRunning();
    Object earlier = rig.api.lease;
    return () -> rig.api.lease != null && !rig.api.lease.equals(earlier);
  }

  private static void annotateOnly(ControllerRig rig) {
    rig.api.gateEnabled = false;
    rig.options.annotations(true);
    rig.restart();
  }

  private static void store(ControllerRig rig, VolumeHealthReport report) {
    rig.report("data", report);
    rig.run(10);
  }

  private Situation setUpNode(BiConsumer<Level, Supplier<String>> logger) {
    var rig = new NodeRig();
    rig.options.log(logger).storageEvents(true);
    if (this == POD_ANNOTATION) {
      rig.options.annotations();
    } else {
      rig.options.status(V1_37);
    }
    rig.createPod("web");
    rig.api.createNodeObject(
        NodeRig.NODE, "{'kind': 'CSINode', 'spec': {'drivers': [{'name': 'disk'}]}}");
    rig.restart();
    String object = name().startsWith("POD") ? "web" : NodeRig.NODE;
    if (this == POD_READ || this == CSI_NODE_READ) {
      rig.isWatching = false; // The patch then conflicts with this change.
      rig.api.patchNodeObject(object, Shop.json("{'metadata': {'labels': {'a': 'b'}}}"));
    }
    String reason = this == POD_STATUS_OF_ANOTHER_VOLUME ? "Offline" : "Slow";
    Object place = name().endsWith("EVENT") ? rig.api.events : rig.api.nodeObjects;
    BooleanSupplier isDone = () -> place.toString().contains(reason);
    if (!object.equals("web")) {
      reportStorage(rig, STORAGE_DEGRADED, reason);
      return new Situation(rig, isDone, () -> reportStorage(rig, STORAGE_UNREACHABLE, "Lost"));
    }
    if (this == POD_STATUS_OF_ANOTHER_VOLUME) {
      rig.report("web", "logs", Map.of("mount", OFFLINE));
      VolumeHealthReport lesser = Conditions.degraded("Lost");
      return new Situation(rig, isDone, () -> rig.report("web", "data", Map.of("mount", lesser)));
    }
    rig.report("web", "data", Map.of("mount", SLOW));
    return new Situation(rig, isDone, () -> rig.report("web", "data", Map.of("mount", LOST)));
  }

  private static void reportStorage(NodeRig rig, StorageHealthStatusType status, String reason) {
    var report = StorageHealthReport.of(new StorageHealthCondition(status, reason, ""));
    rig.controller.reportStorage("disk", report, rig.now);
  }
}
