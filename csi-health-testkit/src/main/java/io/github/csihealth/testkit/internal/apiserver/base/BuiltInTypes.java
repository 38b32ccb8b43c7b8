package io.github.csihealth.testkit.internal.apiserver.base;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableSet;
import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/** The resources of Kubernetes itself, as listed in {@code resource-types.txt}. */
public final class BuiltInTypes {
  public static final ImmutableList<ResourceType> ALL = readTable();

  public static final ResourceType CLAIM = named("persistentvolumeclaims");
  public static final ResourceType POD = named("pods");
  public static final ResourceType CSI_NODE = named("csinodes.storage.k8s.io");
  public static final ResourceType DEFINITION =
      named("customresourcedefinitions.apiextensions.k8s.io");

  private BuiltInTypes() {}

  private static ImmutableList<ResourceType> readTable() {
    try {
      String table =
          Resources.toString(
              Resources.getResource(BuiltInTypes.class, "resource-types.txt"),
              StandardCharsets.UTF_8);
      return ImmutableList.copyOf(
          table
              .lines()
              .filter(line -> !line.startsWith("#"))
              .map(line -> parseRow(Splitter.on(' ').splitToList(line)))
              .toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ResourceType parseRow(List<String> columns) {
    String apiVersion = columns.get(0);
    int slash = apiVersion.indexOf('/');
    return new ResourceType(
        apiVersion.substring(0, Math.max(slash, 0)),
        apiVersion.substring(slash + 1),
        columns.get(1),
        columns.get(2).toLowerCase(Locale.ROOT),
        columns.get(2),
        columns.get(3).equals("Namespaced"),
        names(columns.get(4)),
        names(columns.get(5)),
        Scale.USUAL,
        names(columns.get(6)));
  }

  private static ImmutableSet<String> names(String column) {
    return column.equals("-")
        ? ImmutableSet.of()
        : ImmutableSet.copyOf(Splitter.on(',').split(column));
  }

  private static ResourceType named(String fullName) {
    return ALL.stream().filter(type -> type.fullName().equals(fullName)).findFirst().orElseThrow();
  }
}
