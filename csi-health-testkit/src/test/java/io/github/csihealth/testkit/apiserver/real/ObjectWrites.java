package io.github.csihealth.testkit.apiserver.real;

import java.util.List;

/** Writes of objects that health tools touch, in this order: method, path and body. */
final class ObjectWrites {
  private static final String CLAIMS = "/api/v1/namespaces/shop/persistentvolumeclaims";
  private static final String CLAIM = CLAIMS + "/written";
  private static final String VOLUMES = "/api/v1/persistentvolumes";
  private static final String VOLUME = VOLUMES + "/written";
  private static final String SETS = "/apis/apps/v1/namespaces/shop/statefulsets";
  private static final String SET = SETS + "/written";
  private static final String LEASES = "/apis/coordination.k8s.io/v1/namespaces/shop/leases";

  static final List<List<String>> ALL =
      List.of(
          List.of("POST", CLAIMS, "{'metadata': {'name': 'written'}}"),
          List.of("POST", CLAIMS, claim("'generateName': 'data.'")),
          List.of("POST", CLAIMS, claim("'generateName': 'data-'")),
          List.of("POST", CLAIMS, claim("'labels': {}")),
          List.of("POST", CLAIMS, claim("'name': 'written', 'labels': {'reason': 'Disk slow'}")),
          List.of("POST", CLAIMS, claim("'name': 'written'")),
          List.of("PATCH", CLAIM, "{'metadata': {'labels': {'example.com/a b': 'x'}}}"),
          List.of("PATCH", CLAIM, "{'metadata': {'annotations': {'a/b/c': 'x'}}}"),
          List.of("PATCH", CLAIM, "{'metadata': {'annotations': {'example.com/a': 'x y'}}}"),
          List.of("PATCH", CLAIM, "{'spec': {'resources': {'requests': {'storage': '2Gi'}}}}"),
          List.of("PATCH", CLAIM, "{'spec': {'accessModes': ['ReadOnlyMany']}}"),
          List.of("PATCH", CLAIM, "{'spec': {'volumeName': 'written'}}"),
          List.of("PATCH", CLAIM, "{'spec': {'volumeName': 'another'}}"),
          List.of("PATCH", CLAIM, "{'spec': {'volumeMode': 'Block'}}"),
          List.of("PUT", CLAIM, claim("'name': 'written'")),
          List.of("POST", VOLUMES, volume("'csi': {'driver': 'd', 'volumeHandle': 'vol-1'}")),
          List.of("PATCH", VOLUME, "{'spec': {'csi': {'volumeHandle': 'vol-2'}}}"),
          List.of("PATCH", VOLUME, "{'spec': {'volumeMode': 'Block'}}"),
          List.of("PATCH", VOLUME, "{'spec': {'persistentVolumeReclaimPolicy': 'Retain'}}"),
          List.of("PATCH", VOLUME, "{'spec': {'claimRef': {'namespace': 'shop', 'name': 'a'}}}"),
          List.of("POST", SETS, statefulSet("db")),
          List.of("PUT", SET, statefulSet("db")),
          List.of("PUT", SET, statefulSet("another")),
          List.of("PATCH", SET, "{'spec': {'replicas': 0}}"),
          List.of("PATCH", SET + "/scale", "{'spec': {'replicas': 2}}"),
          List.of("PATCH", SET + "/scale", "{'spec': {'replicas': -2}}"),
          List.of("PATCH", SET, "{'spec': {'volumeClaimTemplates': null}}"),
          List.of(
              "PATCH",
              SET,
              "{'spec': {'selector': {'matchLabels': {'b': 'c'}},"
                  + " 'template': {'metadata': {'labels': {'b': 'c'}}}}}"),
          List.of("POST", LEASES, lease("'renewTime': '2026-01-01T00:00:00Z'")),
          List.of("POST", LEASES, lease("'leaseDurationSeconds': 0")),
          List.of("POST", LEASES, lease("'leaseTransitions': -1")),
          List.of("POST", LEASES, lease("'renewTime': '2026-01-01T00:00:00.000000Z'")),
          List.of("PUT", LEASES + "/written", lease("'leaseTransitions': 1")));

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
