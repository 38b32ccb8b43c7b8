package io.github.csihealth.benchmarks;

import io.fabric8.kubernetes.client.KubernetesClient;
import java.util.regex.Pattern;

/** The writes about health that an API server has accepted since its start, by kind of object. */
record ApiWrites(long claims, long events, long pods, long csiNodes) {

  static ApiWrites of(KubernetesClient client) {
    String metrics = client.raw("/metrics");
    return new ApiWrites(
        count(metrics, "persistentvolumeclaims", "status", "PATCH"),
        count(metrics, "events", "", "POST") + count(metrics, "events", "", "PATCH"),
        count(metrics, "pods", "status", "PATCH"),
        count(metrics, "csinodes", "status", "PATCH"));
  }

  private static long count(String metrics, String resource, String subresource, String verb) {
    return Pattern.compile(
            "^apiserver_request_total\\{code=\"2.*,resource=\"%s\",.*subresource=\"%s\",verb=\"%s\".* (\\S+)$"
                .formatted(resource, subresource, verb),
            Pattern.MULTILINE)
        .matcher(metrics)
        .results()
        .mapToLong(series -> (long) Double.parseDouble(series.group(1)))
        .sum();
  }

  ApiWrites since(ApiWrites before) {
    return new ApiWrites(
        claims - before.claims,
        events - before.events,
        pods - before.pods,
        csiNodes - before.csiNodes);
  }
}
