package io.github.csihealth.reconcile.internal.node;

import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.reconcile.internal.events.EventRecorder;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import java.util.Map;

/**
 * The options, Event recorder and patch queue that the pods and the CSINode of a node share.
 *
 * @param checkByReason the check that reports a reason, where that is declared
 */
public record NodeContext(
    HealthPlace place,
    KubernetesVersion version,
    boolean keepsTerminatingPods,
    Map<String, String> checkByReason,
    EventRecorder events,
    RequestQueue patches) {}
