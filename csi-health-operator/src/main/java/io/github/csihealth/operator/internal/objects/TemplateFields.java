package io.github.csihealth.operator.internal.objects;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.PodFields;
import java.util.List;

/** Reads the templates from which a workload creates its pods and PVCs. */
public final class TemplateFields {
  private TemplateFields() {}

  /** The {@code nodeName} in the workload's pod template; empty if it has none. */
  public static String nodeName(JsonNode workload) {
    return PodFields.nodeName(workload.at("/spec/template"));
  }

  public static List<JsonNode> volumeClaimTemplates(JsonNode statefulSet) {
    return ObjectFields.elements(statefulSet.at("/spec/volumeClaimTemplates")).toList();
  }
}
