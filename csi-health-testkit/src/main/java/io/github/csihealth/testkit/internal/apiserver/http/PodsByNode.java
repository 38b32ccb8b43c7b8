package io.github.csihealth.testkit.internal.apiserver.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.List;

/**
 * Indexes the stored pods by {@code spec.nodeName}, as kube-apiserver does, so that a kubelet's
 * list does not visit the pods of other nodes. Thread-safe: the server's lock guards the index.
 */
final class PodsByNode {
  private final ObjectStore store;
  private final Table<String, ObjectKey, ObjectNode> pods = TreeBasedTable.create();

  PodsByNode(ObjectStore store) {
    this.store = store;
    store.addListener(this::observe);
  }

  private void observe(ObjectStore.Change change) {
    if (!change.key().isOf(BuiltInTypes.POD)) {
      return;
    }
    ObjectNode before = change.before();
    if (before != null) {
      pods.remove(nodeOf(before), change.key());
    }
    if (!change.isDeletion()) {
      pods.put(nodeOf(change.after()), change.key(), change.after());
    }
  }

  private static String nodeOf(ObjectNode pod) {
    return pod.path("spec").path("nodeName").asText();
  }

  /** Returns the pods of a node, in all namespaces. */
  ObjectStore.Snapshot list(String node) {
    return store.exclusively(
        () -> new ObjectStore.Snapshot(List.copyOf(pods.row(node).values()), store.revision()));
  }
}
