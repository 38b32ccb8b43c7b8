package io.github.csihealth.testkit.apiserver.real;

import java.util.List;

/** Valid and invalid writes to the specs and metadata of objects that health tools touch. */
final class ObjectWrites {
  private static final String CLAIMS = "/api/v1/namespaces/shop/persistentvolumeclaims";
  private static final String CLAIM = CLAIMS + "/written";
  private static final String VOLUMES = "/api/v1/persistentvolumes";
  private static final String VOLUME = VOLUMES + "/written";
  private static final String SETS = "/apis/apps/v1/namespaces/shop/statefulsets";
  private static final String SET = SETS + "/written";
  private static final String LEASES = "/apis/coordination.k8s.io/v1/namespaces/shop/leases";

  record Write(int expectedCode, String method, String path, String body) {
    Write {
      body = body.replace('\'', '"');
    }
  }

  /** Each write finds what the accepted ones before it have stored. */
  static final List<Write> IN_ORDER =
      List.of(
          // No spec.
          new Write(422, "POST", CLAIMS, "{'metadata': {'name': 'written'}}"),
          // The prefix of a generated name may end in a dash, but not in a dot.
          new Write(422, "POST", CLAIMS, claim("'generateName': 'data.'")),
          new Write(201, "POST", CLAIMS, claim("'generateName': 'data-'")),
          // No name.
          new Write(422, "POST", CLAIMS, claim("'labels': {}")),
          // A label value may have no space.
          new Write(
              422, "POST", CLAIMS, claim("'name': 'written', 'labels': {'reason': 'Disk slow'}")),
          new Write(201, "POST", CLAIMS, claim("'name': 'written'")),
          new Write(422, "PATCH", CLAIM, "{'metadata': {'labels': {'example.com/a b': 'x'}}}"),
          new Write(422, "PATCH", CLAIM, "{'metadata': {'annotations': {'a/b/c': 'x'}}}"),
          new Write(200, "PATCH", CLAIM, "{'metadata': {'annotations': {'example.com/a': 'x y'}}}"),
          // The spec of an unbound PVC is immutable, except that its volumeName may be set once.
          new Write(
              422, "PATCH", CLAIM, "{'spec': {'resources': {'requests': {'storage': '2Gi'}}}}"),
          new Write(422, "PATCH", CLAIM, "{'spec': {'accessModes': ['ReadOnlyMany']}}"),
          new Write(200, "PATCH", CLAIM, "{'spec': {'volumeName': 'written'}}"),
          new Write(422, "PATCH", CLAIM, "{'spec': {'volumeName': 'another'}}"),
          new Write(422, "PATCH", CLAIM, "{'spec': {'volumeMode': 'Block'}}"),
          // This would remove the volumeName.
          new Write(422, "PUT", CLAIM, claim("'name': 'written'")),
          new Write(
              201, "POST", VOLUMES, volume("'csi': {'driver': 'd', 'volumeHandle': 'vol-1'}")),
          new Write(422, "PATCH", VOLUME, "{'spec': {'csi': {'volumeHandle': 'vol-2'}}}"),
          new Write(422, "PATCH", VOLUME, "{'spec': {'volumeMode': 'Block'}}"),
          new Write(200, "PATCH", VOLUME, "{'spec': {'persistentVolumeReclaimPolicy': 'Retain'}}"),
          new Write(
              200, "PATCH", VOLUME, "{'spec': {'claimRef': {'namespace': 'shop', 'name': 'a'}}}"),
          new Write(201, "POST", SETS, statefulSet("db")),
          new Write(200, "PUT", SET, statefulSet("db")),
          // The serviceName is immutable.
          new Write(422, "PUT", SET, statefulSet("another")),
          new Write(200, "PATCH", SET, "{'spec': {'replicas': 0}}"),
          new Write(200, "PATCH", SET + "/scale", "{'spec': {'replicas': 2}}"),
          new Write(422, "PATCH", SET + "/scale", "{'spec': {'replicas': -2}}"),
          new Write(422, "PATCH", SET, "{'spec': {'volumeClaimTemplates': null}}"),
          new Write(
              422,
              "PATCH",
              SET,
              "{'spec': {'selector': {'matchLabels': {'b': 'c'}},"
                  + " 'template': {'metadata': {'labels': {'b': 'c'}}}}}"),
          // The time lacks its microseconds.
          new Write(400, "POST", LEASES, lease("'renewTime': '2026-01-01T00:00:00Z'")),
          new Write(422, "POST", LEASES, lease("'leaseDurationSeconds': 0")),
          new Write(422, "POST", LEASES, lease("'leaseTransitions': -1")),
          new Write(201, "POST", LEASES, lease("'renewTime': '2026-01-01T00:00:00.000000Z'")),
          // The update of a Lease needs a resourceVersion.
          new Write(422, "PUT", LEASES + "/written", lease("'leaseTransitions': 1")));

  private ObjectWrites() {}

  private static String claim(String metadata) {
    return """
    {'metadata': {%s}, 'spec': {'accessModes': ['ReadWriteOnce'],
     'resources': {'requests': {'storage': '1Gi'}}}}
    """
        .formatted(metadata);
  }

  private static String volume(String source) {
    return """
    {'metadata': {'name': 'written'}, 'spec': {'accessModes': ['ReadWriteOnce'],
     'capacity': {'storage': '1Gi'}, %s}}
    """
        .formatted(source);
  }

  private static String statefulSet(String service) {
    return """
    {'metadata': {'name': 'written'}, 'spec': {'serviceName': '%s', 'replicas': 1,
     'selector': {'matchLabels': {'a': 'b'}},
     'template': {'metadata': {'labels': {'a': 'b'}},
       'spec': {'containers': [{'name': 'app', 'image': 'registry.example.com/app'}]}},
     'volumeClaimTemplates': [{'metadata': {'name': 'data'},
       'spec': {'accessModes': ['ReadWriteOnce'],
         'resources': {'requests': {'storage': '1Gi'}}}}]}}
    """
        .formatted(service);
  }

  private static String lease(String field) {
    return "{'metadata': {'name': 'written'}, 'spec': {%s}}".formatted(field);
  }
}
