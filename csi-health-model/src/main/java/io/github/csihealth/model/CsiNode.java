package io.github.csihealth.model;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What a CSINode says about the CSI drivers of a node and their storage backends.
 *
 * @param drivers the names of the drivers that are registered on the node
 * @param storageHealth the stored health of the storage backends by driver name
 * @param problems what could not be read, with its path
 */
public record CsiNode(
    String name,
    Set<String> drivers,
    Map<String, StorageHealthStatus> storageHealth,
    List<String> problems) {

  private static final ObjectsOfKind OBJECTS = new ObjectsOfKind("CSINode");

  public CsiNode {
    drivers = ImmutableSet.copyOf(drivers);
    storageHealth = ImmutableMap.copyOf(storageHealth);
    problems = ImmutableList.copyOf(problems);
  }

  /**
   * Reads a CSINode as the API server sends it.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static CsiNode parse(String json) {
    return read(OBJECTS.only(JsonText.read(json)));
  }

  /**
   * Reads the CSINodes in a list, as the API server or {@code kubectl get -o json} gives it.
   * Objects of other kinds in it are left out. What is no list is read as by {@link #parse}.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static List<CsiNode> parseList(String json) {
    return OBJECTS.all(JsonText.read(json)).stream()
        .map(CsiNode::read)
        .collect(ImmutableList.toImmutableList());
  }

  private static CsiNode read(JsonPart node) {
    var health = ImmutableMap.<String, StorageHealthStatus>builder();
    for (JsonPart driver : node.object("status").objects("storageHealth")) {
      health.put(driver.text("name"), StorageHealthStatus.read(driver));
    }
    return new CsiNode(
        node.object("metadata").text("name"),
        Stream.of("drivers", "driverRegistrations")
            .map(node.object("spec")::objects)
            .flatMap(List::stream)
            .map(driver -> driver.text("name"))
            .collect(ImmutableSet.toImmutableSet()),
        health.buildKeepingLast(),
        node.problems());
  }
}
