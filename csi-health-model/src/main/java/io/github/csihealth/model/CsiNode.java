package io.github.csihealth.model;

import static io.github.csihealth.model.UnreadableNames.UNREADABLE_NAME;
import static io.github.csihealth.model.UnreadableNames.markUnknownIfHealthy;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Maps;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The CSI drivers of a node and the health of their storage backends, as its CSINode object stores
 * them. Create one with {@link #parse}.
 *
 * <pre>{@code
 * CsiNode node = CsiNode.parse(csiNodeJson); // As from kubectl get csinode node-1 -o json.
 * for (String driver : node.drivers()) {
 *   System.out.println(driver + ": " + node.storageHealthOf(driver).state());
 * }
 * }</pre>
 *
 * <p>A Jackson 2 or 3 mapper reads the Kubernetes object as {@link #parse} does, so you can also
 * convert a typed object of your client. The mapper writes this record in another form, without
 * {@code metadata}, and reads that form too. It throws for any other JSON.
 *
 * <p>A driver name that is missing or malformed in the JSON is <i>unreadable</i>. It appears as the
 * empty string, both in {@link #drivers} and as a key of {@link #storageHealth}.
 *
 * @param name the name of the node
 * @param drivers the names of the drivers that are registered on the node
 * @param storageHealth the stored health of the storage backends, by driver name. A healthy one may
 *     have no entry, so look one up with {@link #storageHealthOf}. If the driver name of an entry
 *     cannot be parsed, each registered driver that would be healthy is unknown
 * @param problems the fields that could not be parsed, each with its JSON path
 */
public record CsiNode(
    String name,
    Set<String> drivers,
    Map<String, StorageHealthStatus> storageHealth,
    List<String> problems) {

  private static final ObjectsOfKind OBJECTS = new ObjectsOfKind("CSINode");

  public CsiNode {
    requireNonNull(name, "name");
    drivers = ImmutableSet.copyOf(requireNonNull(drivers, "drivers"));
    storageHealth = ImmutableMap.copyOf(requireNonNull(storageHealth, "storageHealth"));
    problems = ImmutableList.copyOf(requireNonNull(problems, "problems"));
  }

  /**
   * Parses a CSINode from the JSON that the API server returns. Health that cannot be read is
   * unknown, and {@link #problems} names the field.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static CsiNode parse(String json) {
    requireNonNull(json, "json");
    return fromTree(JsonText.read(json));
  }

  /**
   * Reads a CSINode from a Jackson 2 tree, by the rules of {@link #parse}. The tree is neither
   * modified nor retained.
   */
  public static CsiNode fromTree(JsonNode json) {
    requireNonNull(json, "json");
    return read(OBJECTS.single(json));
  }

  /**
   * Parses the CSINodes in a list from the API server or from {@code kubectl get -o json}. Objects
   * of other kinds are skipped. JSON that is not a list gives one element, as from {@link #parse}.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static List<CsiNode> parseList(String json) {
    requireNonNull(json, "json");
    return OBJECTS.all(JsonText.read(json)).stream().map(CsiNode::read).toList();
  }

  /**
   * Returns the stored health of a driver's storage backend, or {@link StorageHealthStatus#ABSENT}
   * if there is none, as for a healthy backend on Kubernetes v1.37.
   *
   * @return never null. The health is unknown if the driver has no entry and is not among the
   *     {@link #drivers}
   */
  public StorageHealthStatus storageHealthOf(String driver) {
    requireNonNull(driver, "driver");
    if (storageHealth.containsKey(driver)) {
      return storageHealth.get(driver);
    }
    if (drivers.contains(driver)) {
      return StorageHealthStatus.ABSENT;
    }
    // This CSINode does not mention the driver, so its health is unknown. Only the reason varies.
    if (mayHaveMalformedDriverName()) {
      return unknown("UnreadableEntry", "the node's drivers cannot be read: " + problems);
    }
    return unknown("NoSuchDriver", "the node's drivers are " + drivers);
  }

  /**
   * Returns whether a driver's name may be malformed, as in {@code "name": {}}, rather than just
   * missing. Both are read as the empty string, but only a malformed name is listed as a problem.
   */
  private boolean mayHaveMalformedDriverName() {
    return drivers.contains(UNREADABLE_NAME) && !problems.isEmpty();
  }

  private static StorageHealthStatus unknown(String reason, String message) {
    return StorageHealthStatus.ABSENT.with(
        new StorageHealthCondition(StorageHealthStatusType.UNKNOWN, reason, message));
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static CsiNode fromJackson(Map<String, Object> json) {
    return MappedObjects.csiNode(json);
  }

  private static CsiNode read(JsonPart node) {
    Set<String> drivers = readDrivers(node.object("spec"));
    Map<String, StorageHealthStatus> health = readHealth(node.object("status"));
    String name = node.object("metadata").text("name");

    if (drivers.contains(UNREADABLE_NAME)) {
      // The driver with the unreadable name may be any of those that have a health entry, so they
      // all count as registered.
      drivers.addAll(health.keySet());
    }
    if (health.containsKey(UNREADABLE_NAME)) {
      // The health entry with the unreadable name may be about any registered driver, so none of
      // them counts as healthy.
      for (String driver : drivers) {
        markUnknownIfHealthy(health, driver, StorageHealthStatus.UNREADABLE);
      }
    }
    return new CsiNode(name, drivers, health, node.problems());
  }

  private static Set<String> readDrivers(JsonPart spec) {
    var drivers = new LinkedHashSet<String>();
    // Kubernetes v1.38 also lists registered drivers in driverRegistrations.
    for (String field : List.of("drivers", "driverRegistrations")) {
      spec.objects(field).forEach(driver -> drivers.add(driver.text("name")));
    }
    return drivers;
  }

  /** Returns the health by driver name. Several entries with the same name are merged. */
  private static Map<String, StorageHealthStatus> readHealth(JsonPart status) {
    var health = new LinkedHashMap<String, StorageHealthStatus>();
    for (JsonPart entry : status.namedEntries("storageHealth")) {
      health.merge(entry.text("name"), StorageHealthStatus.read(entry), StorageHealthStatus::union);
    }
    return health;
  }

  /** Returns whether this was parsed from damaged JSON that does not say which node it is about. */
  boolean isDamagedAndUnnamed() {
    return !problems.isEmpty() && name.isEmpty();
  }

  /**
   * Returns the health of the storage backend that a pod's volume uses. Unlike {@link
   * #storageHealthOf}, this ignores an entry for a driver that is not registered.
   *
   * <p>If the driver is not registered, but an unreadable name is registered and has health, the
   * result is that health, because the unreadable name may be this driver's.
   */
  StorageHealthStatus registeredBackendOf(String driver) {
    if (isRegisteredWithHealth(driver)) {
      return storageHealthOf(driver);
    }
    // In a parsed CSINode, this branch is taken only for a driver that is not registered: if a
    // health entry has an unreadable name, read() gives each registered driver an entry of its own.
    if (isRegisteredWithHealth(UNREADABLE_NAME)) {
      return storageHealthOf(UNREADABLE_NAME);
    }
    return StorageHealthStatus.ABSENT;
  }

  private boolean isRegisteredWithHealth(String driver) {
    return drivers.contains(driver) && storageHealth.containsKey(driver);
  }

  /**
   * Returns whether the storage backend of any registered driver has a condition. The health of a
   * driver that is no longer registered is ignored, because nothing updates it.
   */
  boolean hasBackendConditions() {
    Map<String, StorageHealthStatus> registered = Maps.filterKeys(storageHealth, drivers::contains);
    return !registered.values().stream().allMatch(Health::isHealthy);
  }
}
