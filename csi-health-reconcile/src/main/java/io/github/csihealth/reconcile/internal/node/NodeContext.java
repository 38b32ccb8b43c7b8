package io.github.csihealth.reconcile.internal.node;

import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.reconcile.internal.events.EventRecorder;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import java.util.Map;

/**
 * The options, Event recorder and patch queue that the pods and the CSINode of a node share.
 *
 * @param place where the health of pods is stored
 * @param keepsTerminatingPods whether a terminating pod keeps its health
 * @param checkByReason the name of the check that reports each reason, for the reasons that the
 *     user has declared
 */
public record NodeContext(
    HealthPlace place,
    KubernetesVersion version,
    boolean keepsTerminatingPods,
    Map<String, String> checkByReason,
    EventRecorder events,
    RequestQueue patches) {}
