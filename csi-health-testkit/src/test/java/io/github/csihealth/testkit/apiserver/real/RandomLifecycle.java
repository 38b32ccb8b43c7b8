package io.github.csihealth.testkit.apiserver.real;

import static java.util.stream.Collectors.joining;

import io.github.csihealth.testkit.apiserver.Rest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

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

  private final Dice dice;
  private final Kind kind;
  private final String history;

  RandomLifecycle(int seed, Kind kind) {
    this.dice = new Dice(31L * seed + kind.ordinal());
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

  /** A request that creates a third object, which the selector matches. */
  Step createLast() {
    String name = history + "-last";
    return new Step(
        name,
        "POST",
        kind.collection(),
        JSON,
        object(name, /* extraLabel= */ "", /* extraMetadata= */ ""));
  }

  Step next() {
    // Three in four requests are about the first object.
    String name = names().get(dice.below(4) < 3 ? 0 : 1);
    return switch (dice.below(12)) {
      case 0, 1 -> create(name);
      case 2, 3 -> relabel(name);
      case 4 -> changeFinalizers(name);
      case 5 -> mergePatch(name, kind.change.formatted(1 + dice.below(2)));
      case 6, 7, 8 -> apply(name);
      case 9, 10 -> deleteOrEvict(name);
      default -> delete(name, kind.collection() + "?" + selector() + "&");
    };
  }

  private Step create(String name) {
    String metadata = members(someFinalizers("p", "q"), dice.oneOf("", "'generation': 7"));
    String tier = dice.oneOf("", "'tier': 'gold'", "'tier': 'silver'");
    return new Step(name, "POST", kind.collection(), JSON, object(name, tier, metadata));
  }

  private Step relabel(String name) {
    String labels = "'labels': {'tier': %s}".formatted(dice.oneOf("'gold'", "'silver'", "null"));
    return mergePatch(name, "'metadata': {" + members(labels, maybePrecondition()) + "}");
  }

  private Step changeFinalizers(String name) {
    String finalizers = "'finalizers': " + dice.oneOf("null", "null", "['example.com/p']");
    String labels = dice.oneOf("", "'labels': {'tier': 'silver'}");
    return mergePatch(name, "'metadata': {" + members(finalizers, labels) + "}");
  }

  private Step mergePatch(String name, String member) {
    return new Step(name, "PATCH", pathOf(name), Rest.MERGE, "{" + member + "}");
  }

  /** No two managers share a field, because only applied fields have a manager on the fake. */
  private Step apply(String name) {
    if (dice.oneIn(3)) {
      return applyAs("two", name, /* label= */ "", someFinalizers("x", "y"));
    }
    String label = dice.oneOf("", "'applied': 'yes'", "'applied': 'no'");
    return applyAs("one", name, label, someFinalizers("a", "b", "c"));
  }

  private Step applyAs(String manager, String name, String label, String finalizers) {
    String path = pathOf(name) + "?force=true&fieldManager=" + manager;
    String body = object(name, label, members(finalizers, maybePrecondition()));
    return new Step(name, "PATCH", path, Rest.APPLY, body);
  }

  private Step deleteOrEvict(String name) {
    return kind == Kind.POD && dice.coinFlip() ? evict(name) : delete(name, pathOf(name) + "?");
  }

  private Step delete(String name, String pathAndStartOfQuery) {
    String query =
        dice.oneOf(
            "", "", "", "dryRun=All", "dryRun=All", "dryRun=true", "uid=$UID", "uid=another");
    String body = dice.coinFlip() ? "" : deleteOptions();
    return new Step(name, "DELETE", pathAndStartOfQuery + query, JSON, body);
  }

  private Step evict(String name) {
    String eviction =
        "'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': '%s'}".formatted(name);
    String options = dice.oneOf("", "'deleteOptions': " + deleteOptions());
    String path = pathOf(name) + "/eviction" + dice.oneOf("", "", "?dryRun=All");
    return new Step(name, "POST", path, JSON, "{" + members(eviction, options) + "}");
  }

  private String deleteOptions() {
    String dryRun =
        dice.oneOf("", "", "", "'dryRun': []", "'dryRun': ['All']", "'dryRun': ['All']");
    return "{" + members("'preconditions': {" + maybePrecondition() + "}", dryRun) + "}";
  }

  private String maybePrecondition() {
    if (dice.coinFlip()) {
      return "";
    }
    return dice.oneOf(
        "'uid': '$UID'",
        "'uid': '$UID'",
        "'uid': 'another'",
        "'uid': ''",
        "'resourceVersion': '$VERSION'",
        "'resourceVersion': '1'");
  }

  /** Some of the finalizers, in any order. */
  private String someFinalizers(String... names) {
    var shuffled = new ArrayList<>(List.of(names));
    dice.shuffle(shuffled);
    return shuffled.stream()
        .limit(dice.below(names.length + 1))
        .map("'example.com/%s'"::formatted)
        .collect(joining(", ", "'finalizers': [", "]"));
  }

  private String object(String name, String extraLabel, String extraMetadata) {
    String labels = "'labels': {" + members("'history': '" + history + "'", extraLabel) + "}";
    String metadata = members("'name': '" + name + "'", labels, extraMetadata);
    return "{'apiVersion': '%s', 'kind': '%s', 'metadata': {%s}, %s}"
        .formatted(kind.apiVersion, kind.name, metadata, kind.content);
  }

  private String pathOf(String name) {
    return kind.collection() + "/" + name;
  }

  /** Joins the members of a JSON object, and skips the empty ones. */
  private static String members(String... members) {
    return Stream.of(members).filter(member -> !member.isEmpty()).collect(joining(", "));
  }
}
