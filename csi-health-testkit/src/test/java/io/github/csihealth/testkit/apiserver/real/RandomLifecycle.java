package io.github.csihealth.testkit.apiserver.real;

import static java.util.stream.Collectors.joining;

import io.github.csihealth.testkit.apiserver.Rest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;

/**
 * Random requests that create, relabel, apply and delete two objects. In a request, {@code $UID}
 * and {@code $VERSION} stand for the last values that the object had.
 */
final class RandomLifecycle {
  private static final String JSON = "application/json";

  /** A kind of object, with what it needs beside its metadata, and a change of that content. */
  enum Kind {
    CONFIG_MAP("v1", "ConfigMap", "'data': {'a': 'b'}", "'data': {'size': '%s'}"),
    CLAIM(
        "v1",
        "PersistentVolumeClaim",
        "'spec': {'accessModes': ['ReadWriteOnce'], 'resources': {'requests': {'storage': '1Gi'}}}",
        "'spec': {'resources': {'requests': {'storage': '%sGi'}}}"),
    POD(
        "v1",
        "Pod",
        "'spec': {'containers': [{'name': 'app', 'image': 'registry.example.com/app'}]}",
        "'metadata': {'annotations': {'size': '%s'}}"),
    BUDGET(
        "policy/v1",
        "PodDisruptionBudget",
        "'spec': {'maxUnavailable': 1}",
        "'spec': {'maxUnavailable': %s}"),
    WIDGET("example.com/v1", "Widget", "'spec': {'size': 1}", "'spec': {'size': %s}");

    private final String apiVersion;
    private final String name;
    private final String content;
    private final String change;

    Kind(String apiVersion, String name, String content, String change) {
      this.apiVersion = apiVersion;
      this.name = name;
      this.content = content;
      this.change = change;
    }

    String collection() {
      String root = apiVersion.contains("/") ? "/apis/" : "/api/";
      return root + apiVersion + "/namespaces/shop/" + name.toLowerCase(Locale.ROOT) + "s";
    }
  }

  /** A request about the object with this name. */
  record Step(String name, String method, String path, String contentType, String body) {
    Step {
      body = body.replace('\'', '"');
    }

    @Override
    public String toString() {
      return String.join(" ", method, path, contentType, body);
    }
  }

  private final Random random;
  private final Kind kind;
  private final String history;

  RandomLifecycle(int seed, Kind kind) {
    this.random = new Random(31L * seed + kind.ordinal());
    this.kind = kind;
    this.history = "life-" + seed;
  }

  List<String> names() {
    return List.of(history + "-a", history + "-b");
  }

  /** A query that selects some objects of this history, by a patched and by an applied label. */
  String selector() {
    return "labelSelector=history%3D" + history + ",tier!%3Dsilver,applied!%3Dno";
  }

  /** Creates a further object, which the selector matches. */
  Step createLast() {
    String name = history + "-last";
    return new Step(name, "POST", kind.collection(), JSON, object(name, "", ""));
  }

  Step next() {
    String name = names().get(random.nextInt(4) / 3);
    String path = kind.collection() + "/" + name;
    return switch (random.nextInt(12)) {
      case 0, 1 -> {
        String metadata = finalizers("p", "q") + oneOf("", ", 'generation': 7");
        yield new Step(name, "POST", kind.collection(), JSON, object(name, tier(), metadata));
      }
      case 2, 3 -> {
        String labels = "'labels': {'tier': %s}".formatted(oneOf("'gold'", "'silver'", "null"));
        yield new Step(
            name, "PATCH", path, Rest.MERGE, "{'metadata': {" + labels + identity() + "}}");
      }
      case 4 -> {
        String finalizers = oneOf("null", "null", "['example.com/p']");
        String metadata =
            "'finalizers': " + finalizers + oneOf("", ", 'labels': {'tier': 'silver'}");
        yield new Step(name, "PATCH", path, Rest.MERGE, "{'metadata': {" + metadata + "}}");
      }
      case 5 -> {
        String change = kind.change.formatted(random.nextInt(1, 3));
        yield new Step(name, "PATCH", path, Rest.MERGE, "{" + change + "}");
      }
      case 6, 7, 8 -> apply(name, path);
      case 9, 10 ->
          kind == Kind.POD && random.nextBoolean() ? evict(name, path) : delete(name, path + "?");
      default -> delete(name, kind.collection() + "?" + selector() + "&");
    };
  }

  /** No two writers share a field, because only applied fields have a manager on the fake. */
  private Step apply(String name, String path) {
    boolean isFirst = random.nextInt(3) > 0;
    String label = isFirst ? oneOf("", ", 'applied': 'yes'", ", 'applied': 'no'") : "";
    String metadata = (isFirst ? finalizers("a", "b", "c") : finalizers("x", "y")) + identity();
    String query = "?force=true&fieldManager=" + (isFirst ? "one" : "two");
    return new Step(name, "PATCH", path + query, Rest.APPLY, object(name, label, metadata));
  }

  private Step delete(String name, String pathAndQuery) {
    String query =
        oneOf("", "", "", "dryRun=All", "dryRun=All", "dryRun=true", "uid=$UID", "uid=another");
    String body = random.nextBoolean() ? "" : deleteOptions();
    return new Step(name, "DELETE", pathAndQuery + query, JSON, body);
  }

  private Step evict(String name, String path) {
    String body =
        "{'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': '%s'}%s}"
            .formatted(name, oneOf("", ", 'deleteOptions': " + deleteOptions()));
    return new Step(name, "POST", path + "/eviction" + oneOf("", "", "?dryRun=All"), JSON, body);
  }

  private String deleteOptions() {
    String dryRun =
        oneOf("", "", "", ", 'dryRun': []", ", 'dryRun': ['All']", ", 'dryRun': ['All']");
    return "{'preconditions': {%s}%s}".formatted(identity().replaceFirst("^, ", ""), dryRun);
  }

  private String identity() {
    if (random.nextBoolean()) {
      return "";
    }
    return oneOf(
        ", 'uid': '$UID'",
        ", 'uid': '$UID'",
        ", 'uid': 'another'",
        ", 'uid': ''",
        ", 'resourceVersion': '$VERSION'",
        ", 'resourceVersion': '1'");
  }

  private String object(String name, String labels, String metadata) {
    return "{'apiVersion': '%s', 'kind': '%s', 'metadata': {'name': '%s', 'labels': {'history': '%s'%s}%s}, %s}"
        .formatted(kind.apiVersion, kind.name, name, history, labels, metadata, kind.content);
  }

  private String tier() {
    return oneOf("", ", 'tier': 'gold'", ", 'tier': 'silver'");
  }

  /** Some of the finalizers, in any order. */
  private String finalizers(String... names) {
    var shuffled = new ArrayList<>(List.of(names));
    Collections.shuffle(shuffled, random);
    return shuffled.stream()
        .limit(random.nextInt(names.length + 1))
        .map("'example.com/%s'"::formatted)
        .collect(joining(", ", ", 'finalizers': [", "]"));
  }

  private String oneOf(String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
