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
  public static final ResourceType CRD = named("customresourcedefinitions.apiextensions.k8s.io");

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
    String plural = columns.get(1);
    String kind = columns.get(2);
    boolean namespaced = columns.get(3).equals("Namespaced");
    ImmutableSet<String> shortNames = parseNames(columns.get(4));
    ImmutableSet<String> subresources = parseNames(columns.get(5));
    ImmutableSet<String> categories = parseNames(columns.get(6));

    int slash = apiVersion.indexOf('/');
    String group = slash < 0 ? "" : apiVersion.substring(0, slash);
    String version = apiVersion.substring(slash + 1);
    String singular = kind.toLowerCase(Locale.ROOT);
    return new ResourceType(
        group,
        version,
        plural,
        singular,
        kind,
        namespaced,
        shortNames,
        subresources,
        Scale.DEFAULT,
        categories);
  }

  /** Parses a column with comma-separated names, or with a hyphen for none. */
  private static ImmutableSet<String> parseNames(String column) {
    return column.equals("-")
        ? ImmutableSet.of()
        : ImmutableSet.copyOf(Splitter.on(',').split(column));
  }

  private static ResourceType named(String fullName) {
    return ALL.stream().filter(type -> type.fullName().equals(fullName)).findFirst().orElseThrow();
  }
}
