package io.github.csihealth.testkit.apiserver;

/** A sample CustomResourceDefinition with two versions, and status and scale subresources. */
public final class WidgetCrd {
  public static final String JSON =
      """
      {"kind": "CustomResourceDefinition", "metadata": {"name": "widgets.example.com"},
       "spec": {"group": "example.com", "scope": "Namespaced",
         "names": {"plural": "widgets", "kind": "Widget", "shortNames": ["wd"]},
         "versions": [
           {"name": "v1", "served": true, "storage": true, "subresources": {"status": {},
             "scale": {"specReplicasPath": ".spec.size", "statusReplicasPath": ".status.size"}}},
           {"name": "v1beta1", "served": true, "storage": false}]}}
      """;

  private WidgetCrd() {}
}
