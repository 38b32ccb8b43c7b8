package io.github.csihealth.testkit.apiserver.writes;

import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.github.csihealth.testkit.apiserver.Rest;
import java.util.ArrayList;
import java.util.List;

/** Requests that few clients send, with the responses of a real server and of the fake. */
public final class UnusualRequests {
  private static final String CONFIG_MAPS = "/api/v1/namespaces/odd/configmaps";
  private static final String CLAIMS = "/api/v1/namespaces/odd/persistentvolumeclaims";
  private static final String VOLUMES = "/api/v1/persistentvolumes";
  private static final String PODS = "/api/v1/namespaces/odd/pods";
  private static final String BUDGETS = "/apis/policy/v1/namespaces/odd/poddisruptionbudgets";
  private static final String EVENTS = "/api/v1/namespaces/odd/events";
  private static final String NEW_EVENTS = "/apis/events.k8s.io/v1/namespaces/odd/events";
  private static final String RBAC = "/apis/rbac.authorization.k8s.io/v1/";

  /** Stands for the status code of a request that the two servers reject with different ones. */
  private static final int ANY_ERROR = -1;

  /**
   * A request, and the status code that it must get. Unless {@code pointer} is empty, the response
   * must also have {@code json} there. All JSON is written with single quotes.
   */
  private record Exchange(
      String method, String path, String type, String body, int code, String pointer, String json) {

    Exchange returning(String at, String value) {
      return new Exchange(method, path, type, body, code, at, value);
    }

    Exchange returningNo(String at) {
      return returning(at, "");
    }
  }

  private UnusualRequests() {}

  /** Sends all requests in order, because most need what earlier ones have stored. */
  public static void assertResponses(Rest server) {
    var exchanges = new ArrayList<Exchange>();
    List.of(
            namespace(),
            names(),
            emptyFields(),
            deletions(),
            evictions(),
            patches(),
            events(),
            timeouts())
        .forEach(exchanges::addAll);
    assertSoftly(softly -> {
      for (Exchange each : exchanges) {
        Rest.Answer response =
            server.send(each.method, each.path, each.type, each.body.replace('\'', '"'));
        String description = each + ": " + response.text();
        int code = each.code == ANY_ERROR && response.code() >= 400 ? ANY_ERROR : response.code();
        softly.assertThat(code).as("%s", description).isEqualTo(each.code);
        if (!each.pointer.isEmpty()) {
          softly
              .assertThat(response.json().at(each.pointer).toString())
              .as("%s", description)
              .isEqualTo(each.json.replace('\'', '"'));
        }
      }
    });
  }

  private static List<Exchange> namespace() {
    String status = "/api/v1/namespaces/odd/status";
    return List.of(
        post("/api/v1/namespaces", named("odd"), 201),
        get(status, 200).returning("/status/phase", "'Active'"),
        patch(status, "{'status': {'conditions': [{'type': 'Odd', 'status': 'True'}]}}", 200)
            .returning("/status/conditions/0/type", "'Odd'"));
  }

  /** Roles, budgets and Events may have any name that fits in a path, unlike ConfigMaps. */
  private static List<Exchange> names() {
    return List.of(
        post(RBAC + "clusterroles", named("system:Monitor"), 201),
        post(RBAC + "clusterroles", "{'metadata': {'generateName': 'system:monitor:'}}", 201),
        post(RBAC + "namespaces/odd/roles", named("system:monitor"), 201),
        post(RBAC + "clusterroles", named("50%"), 422),
        post(RBAC + "clusterroles", named(".."), 422),
        post(BUDGETS, named("db:Budget"), 201),
        post(EVENTS, event("system:monitor.1", /* pod= */ "role", /* component= */ ""), 201),
        post(CONFIG_MAPS, named("system:monitor"), 422));
  }

  /** A field with the zero value of Go is absent, unless that value has a meaning. */
  private static List<Exchange> emptyFields() {
    String claim =
        """
        {'metadata': {'name': 'empty'}, 'spec': {'volumeName': '', 'storageClassName': '',
         'accessModes': ['ReadWriteOnce'], 'resources': {'requests': {'storage': '1Gi'}}}}\
        """;
    String volume =
        """
        {'metadata': {'name': 'empty'}, 'spec': {'accessModes': ['ReadWriteOnce'],
         'capacity': {'storage': '1Gi'},
         'csi': {'driver': 'd', 'volumeHandle': 'vol-1', 'fsType': '', 'readOnly': false}}}\
        """;
    return List.of(
        post(CLAIMS, claim, 201),
        // An empty volumeName is absent, so it can be set once. An empty class is a value.
        patch(CLAIMS + "/empty", "{'spec': {'volumeName': 'empty'}}", 200),
        patch(CLAIMS + "/empty", "{'spec': {'volumeName': ''}}", 422),
        patch(CLAIMS + "/empty", "{'spec': {'storageClassName': 'fast'}}", 422),
        post(VOLUMES, volume, 201),
        // The CSI source is immutable, but to remove its zero values is no change.
        patch(VOLUMES + "/empty", "{'spec': {'csi': {'fsType': null, 'readOnly': null}}}", 200),
        patch(VOLUMES + "/empty", "{'spec': {'csi': {'readOnly': true}}}", 422));
  }

  private static List<Exchange> deletions() {
    String kept = BUDGETS + "/kept";
    String anotherUid = "'preconditions': {'uid': 'another'}";
    return List.of(
        post(
                BUDGETS,
                "{'metadata': {'name': 'kept', 'generation': 7, 'finalizers': ['example.com/a']}}",
                201)
            .returning("/metadata/generation", "1"),
        // Dry runs and rejected deletions, which leave the budget alone. A deletion raises the
        // generation, so the response to a dry run shows 2, but that is not stored.
        delete(kept, "{'dryRun': ['All']}", 200).returning("/metadata/generation", "2"),
        delete(kept, "{'dryRun': ['All'], " + anotherUid + "}", 409),
        delete(kept, "{'dryRun': 'All'}", 400),
        delete(kept, "{'preconditions': {'uid': ''}}", 409),
        delete(kept + "?dryRun=true", "", 422),
        delete(kept + "?uid=another", "", 409),
        delete(BUDGETS + "?dryRun=All", "", 200),
        delete(BUDGETS, "{'dryRun': ['All']}", 200),
        delete(BUDGETS, "{" + anotherUid + "}", 409),
        get(kept, 200).returningNo("/metadata/deletionTimestamp"),
        // This really deletes, because options in the body replace those in the query.
        delete(kept + "?dryRun=All", "{}", 200),
        // The finalizer keeps the budget, and a second deletion is no new generation.
        delete(kept, "", 200),
        get(kept, 200).returning("/metadata/generation", "2"),
        // During the deletion, finalizers can only be removed.
        patch(kept, "{'metadata': {'finalizers': ['example.com/a', 'example.com/b']}}", 422),
        // In a patch, unlike in a precondition, an empty UID counts as not given.
        patch(kept, "{'metadata': {'uid': '', 'finalizers': null}}", 200),
        // Now the budget is gone, and an apply with a UID does not create it again.
        apply(
            kept,
            "policy/v1",
            "PodDisruptionBudget",
            "'metadata': {'name': 'kept', 'uid': 'old'}",
            409));
  }

  /** An eviction that is a dry run checks its preconditions, and leaves the pod alone. */
  private static List<Exchange> evictions() {
    String anotherUid = "'preconditions': {'uid': 'another'}";
    String pod =
        "{'metadata': {'name': 'db'}, 'spec': {'containers': [{'name': 'a', 'image': 'a'}]}}";
    String eviction =
        "{'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': 'db'}, 'deleteOptions': {%s}}";
    return List.of(
        post(PODS, pod, 201),
        post(PODS + "/db/eviction?dryRun=All", eviction.formatted(""), 201),
        post(PODS + "/db/eviction?dryRun=All", eviction.formatted(anotherUid), 409),
        post(PODS + "/db/eviction", eviction.formatted("'dryRun': ['All']"), 201),
        get(PODS + "/db", 200).returningNo("/metadata/deletionTimestamp"));
  }

  private static List<Exchange> patches() {
    String owners =
        """
        {'metadata': {'name': 'moved', 'ownerReferences': [
          {'apiVersion': 'v1', 'kind': 'Pod', 'name': 'a', 'uid': 'a'},
          {'apiVersion': 'v1', 'kind': 'Pod', 'name': 'b', 'uid': 'b'},
          {'apiVersion': 'v1', 'kind': 'Pod', 'name': 'c', 'uid': 'c'}]}}\
        """;
    // The move removes owner "a" first, so index 0 in its target path is owner "b". The operation
    // "test" checks that "a" is now inside "b".
    String move =
        """
        [{'op': 'move', 'from': '/metadata/ownerReferences/0', 'path': '/metadata/ownerReferences/0/moved'},
         {'op': 'test', 'path': '/metadata/ownerReferences/0/moved/name', 'value': 'a'}]\
        """;
    String lease = "/apis/coordination.k8s.io/v1/namespaces/odd/leases/leader";
    String renewal =
        "'metadata': {'name': 'leader'}, 'spec': {'renewTime': '2026-01-01T00:00:00%sZ'}";
    return List.of(
        post(CONFIG_MAPS, owners, 201),
        jsonPatch(CONFIG_MAPS + "/moved", move, 200),
        // The renewTime must have microseconds.
        apply(lease, "coordination.k8s.io/v1", "Lease", renewal.formatted(".000000"), 201),
        apply(lease, "coordination.k8s.io/v1", "Lease", renewal.formatted(""), ANY_ERROR));
  }

  /** Each API group of Events has its own field selectors. */
  private static List<Exchange> events() {
    var exchanges = new ArrayList<Exchange>();
    exchanges.add(post(EVENTS, event("web.1", /* pod= */ "web", /* component= */ "operator"), 201));
    for (String selection :
        List.of(
            EVENTS + "?fieldSelector=involvedObject.name%3Dweb",
            EVENTS + "?fieldSelector=involvedObject.fieldPath%3Dweb",
            EVENTS + "?fieldSelector=reportingComponent%3Doperator",
            EVENTS + "?fieldSelector=source%3Doperator",
            NEW_EVENTS + "?fieldSelector=regarding.name%3Dweb,regarding.apiVersion%3Dv1",
            NEW_EVENTS + "?fieldSelector=reportingController%3Doperator")) {
      exchanges.add(get(selection, 200).returning("/items/0/metadata/name", "'web.1'"));
    }
    exchanges.add(get(NEW_EVENTS + "?fieldSelector=involvedObject.name%3Dweb", 400));
    exchanges.add(get(EVENTS + "?fieldSelector=regarding.name%3Dweb", 400));
    return exchanges;
  }

  /**
   * A timeout must be a number that fits in a long. A negative one has already passed, so that
   * watch ends at once. No ConfigMap has the label "none", so it has no events.
   */
  private static List<Exchange> timeouts() {
    String watch = CONFIG_MAPS + "?watch=true&labelSelector=none&timeoutSeconds=";
    return List.of(
        get(watch + "5s", 400),
        get(watch + "99999999999999999999", 400),
        get(watch + "-1", 200),
        get(CONFIG_MAPS + "?timeoutSeconds=5s", 400),
        get(CONFIG_MAPS + "?timeoutSeconds=" + Long.MAX_VALUE, 200));
  }

  private static String named(String name) {
    return "{'metadata': {'name': '" + name + "'}}";
  }

  private static String event(String name, String pod, String component) {
    return """
    {'metadata': {'name': '%1$s'}, 'reportingComponent': '%3$s', 'involvedObject':
      {'apiVersion': 'v1', 'kind': 'Pod', 'namespace': 'odd', 'name': '%2$s', 'fieldPath': '%2$s'}}\
    """
        .formatted(name, pod, component);
  }

  private static Exchange get(String path, int code) {
    return new Exchange("GET", path, "", "", code, "", "");
  }

  private static Exchange post(String path, String body, int code) {
    return new Exchange("POST", path, "application/json", body, code, "", "");
  }

  private static Exchange patch(String path, String body, int code) {
    return new Exchange("PATCH", path, Rest.MERGE, body, code, "", "");
  }

  private static Exchange jsonPatch(String path, String body, int code) {
    return new Exchange("PATCH", path, Rest.JSON_PATCH, body, code, "", "");
  }

  private static Exchange delete(String path, String body, int code) {
    return new Exchange("DELETE", path, "application/json", body, code, "", "");
  }

  private static Exchange apply(
      String path, String apiVersion, String kind, String content, int code) {
    String body = "{'apiVersion': '%s', 'kind': '%s', %s}".formatted(apiVersion, kind, content);
    return new Exchange("PATCH", path + "?fieldManager=one", Rest.APPLY, body, code, "", "");
  }
}
