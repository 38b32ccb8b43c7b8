package io.github.csihealth.testkit.apiserver.writes;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.Rest;
import java.util.List;

/** How managers share finalizers and owner references, on a real server and on the fake. */
public final class AppliedMetadata {
  private static final String CONFIG_MAPS = "/api/v1/namespaces/shop/configmaps";

  /** In place of the letters, stands for a configuration without the list. */
  private static final String OMITTED = "-";

  /** What a manager applies, and what is stored then. Each letter stands for an item. */
  private record Step(String manager, String applied, String stored) {}

  /** The object is created with the item p. */
  private static final List<Step> STEPS =
      List.of(
          new Step("one", "a", "pa"),
          new Step("one", "a", "pa"),
          new Step("two", "ab", "pab"),
          new Step("one", "c", "pabc"),
          new Step("two", OMITTED, "pc"),
          new Step("one", "", "p"),
          new Step("one", OMITTED, "p"),
          new Step("one", "b", "pb"),
          new Step("one", "ab", "pab"),
          new Step("two", "x", "pabx"),
          // The applied items take the applied order, and x stays after b.
          new Step("one", "cba", "pcbxa"));

  private AppliedMetadata() {}

  public static void assertIsMerged(Rest server) {
    assertIsMerged(server, "finalized", "finalizers", "'example.com/%c'");
    assertIsMerged(
        server,
        "owned",
        "ownerReferences",
        "{'apiVersion': 'v1', 'kind': 'Pod', 'name': 'owner', 'uid': '%c'}");
  }

  private static void assertIsMerged(Rest server, String name, String field, String itemFormat) {
    assertThat(server.post(CONFIG_MAPS, configMap(name, field, itemFormat, "p")).code())
        .isEqualTo(201);
    for (Step step : STEPS) {
      Rest.Answer response =
          server.patch(
              CONFIG_MAPS + "/" + name + "?fieldManager=" + step.manager,
              Rest.APPLY,
              configMap(name, field, itemFormat, step.applied));

      assertThat(response.json().path("metadata").path(field))
          .as("%s: %s", step, response.text())
          .containsExactlyElementsOf(Rest.json(list(itemFormat, step.stored)));
    }
  }

  private static String configMap(String name, String field, String itemFormat, String letters) {
    String member =
        letters.equals(OMITTED) ? "" : ", '%s': %s".formatted(field, list(itemFormat, letters));
    return "{'apiVersion': 'v1', 'kind': 'ConfigMap', 'metadata': {'name': '%s'%s}}"
        .formatted(name, member)
        .replace('\'', '"');
  }

  private static String list(String itemFormat, String letters) {
    return letters
        .chars()
        .mapToObj(itemFormat::formatted)
        .collect(joining(",", "[", "]"))
        .replace('\'', '"');
  }
}
