package io.github.csihealth.examples.monitor.check;

import io.github.csihealth.csi.mount.StorageLayer;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The storage layers below each path, as a tree in the style of lsblk. */
final class LayerTable {

  private final List<List<String>> rows = new ArrayList<>();

  void add(String path, List<StorageLayer> layers) {
    layers.forEach(
        layer -> addTree(Errors.oneLine(path), /* branch= */ "", /* indent= */ "", layer));
  }

  /** Returns an empty line followed by the table, or nothing if no path has layers. */
  Stream<String> lines() {
    if (rows.isEmpty()) {
      return Stream.of();
    }
    Stream<List<String>> header = Stream.of(List.of("PATH", "LAYER", "TYPE", "FAULT"));
    return Stream.concat(Stream.of(""), Table.of(Stream.concat(header, rows.stream()).toList()));
  }

  /**
   * Adds a row for a layer, and then the rows for the layers below it.
   *
   * @param path the first cell, which only the row of a top layer fills
   * @param branch the tree lines before this layer's name
   * @param indent the tree lines with which the rows of the lower layers start
   */
  private void addTree(String path, String branch, String indent, StorageLayer layer) {
    rows.add(
        List.of(
            path,
            branch + Errors.oneLine(layer.name()),
            Errors.oneLine(layer.type()),
            Errors.oneLine(layer.fault())));
    for (int i = 0; i < layer.layers().size(); i++) {
      boolean isLast = i == layer.layers().size() - 1;
      addTree(
          /* path= */ "",
          indent + (isLast ? "`-" : "|-"),
          indent + (isLast ? "  " : "| "),
          layer.layers().get(i));
    }
  }
}
