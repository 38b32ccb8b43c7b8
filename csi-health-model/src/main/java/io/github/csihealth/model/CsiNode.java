package io.github.csihealth.model;

import static com.google.common.base.Strings.nullToEmpty;
import static io.github.csihealth.model.UnreadableNames.UNREADABLE_NAME;
import static io.github.csihealth.model.UnreadableNames.markUnknownIfHealthy;
import static java.util.Objects.requireNonNull;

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
import org.jspecify.annotations.Nullable;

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

  /** Creates a CSINode. A null string becomes empty. */
  public CsiNode(
      @Nullable String name,
      Set<String> drivers,
      Map<String, StorageHealthStatus> storageHealth,
      List<String> problems) {
    this.name = nullToEmpty(name);
    this.drivers = ImmutableSet.copyOf(requireNonNull(drivers, "drivers"));
    this.storageHealth = ImmutableMap.copyOf(requireNonNull(storageHealth, "storageHealth"));
    this.problems = ImmutableList.copyOf(requireNonNull(problems, "problems"));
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
    if (storageHealth.containsKey(driver) || drivers.contains(driver)) {
      return storageHealth.getOrDefault(driver, StorageHealthStatus.ABSENT);
    }
    // The health is unknown either way. Only the reason differs.
    if (drivers.contains(UNREADABLE_NAME) && mayHaveMalformedNames()) {
      return unknown("UnreadableEntry", "the node's drivers cannot be read: " + problems);
    }
    return unknown("NoSuchDriver", "the node's drivers are " + drivers);
  }

  private static StorageHealthStatus unknown(String reason, String message) {
    return StorageHealthStatus.ABSENT.with(
        new StorageHealthCondition(StorageHealthStatusType.UNKNOWN, reason, message));
  }

  private static CsiNode read(JsonPart node) {
    var drivers = new LinkedHashSet<String>();
    JsonPart spec = node.object("spec");
    // Kubernetes v1.38 also lists registered drivers in driverRegistrations.
    for (String field : List.of("drivers", "driverRegistrations")) {
      spec.objects(field).forEach(driver -> drivers.add(driver.text("name")));
    }
    var health = new LinkedHashMap<String, StorageHealthStatus>();
    for (JsonPart entry : node.object("status").namedEntries("storageHealth")) {
      health.merge(entry.text("name"), StorageHealthStatus.read(entry), StorageHealthStatus::union);
    }
    // If a driver's name is missing or malformed, any driver with stored health may be registered.
    if (drivers.contains(UNREADABLE_NAME)) {
      drivers.addAll(health.keySet());
    }
    // If the name of a health entry is missing or malformed, the entry may be about any driver.
    if (health.containsKey(UNREADABLE_NAME)) {
      for (String driver : drivers) {
        markUnknownIfHealthy(health, driver, StorageHealthStatus.UNREADABLE);
      }
    }
    String name = node.object("metadata").text("name");
    return new CsiNode(name, drivers, health, node.problems());
  }

  /** Returns whether the name could not be parsed, so that this may be the CSINode of any node. */
  boolean hasMalformedName() {
    return name.equals(UNREADABLE_NAME) && mayHaveMalformedNames();
  }

  /**
   * Returns whether an empty name in this CSINode may stand for a value that could not be parsed. A
   * name that is merely missing reads as empty too, but only a malformed one records a problem. The
   * record keeps no other trace of the difference, so a problem in any field counts.
   *
   * <p>The difference matters only where a malformed name is blamed: for the reason of an unknown
   * driver, and for {@link #hasMalformedName}. {@link #read} ignores it, because an entry without a
   * name may be about any driver, whatever the cause.
   */
  private boolean mayHaveMalformedNames() {
    return !problems.isEmpty();
  }

  /**
   * Returns the health of a registered driver's storage backend. Unlike {@link #storageHealthOf},
   * this ignores what is stored for a driver that is not registered. Such a driver, like one
   * without an entry, gets the {@link #healthOfUnnamedDriver}.
   */
  StorageHealthStatus registeredBackendOf(String driver) {
    StorageHealthStatus stored = drivers.contains(driver) ? storageHealth.get(driver) : null;
    return stored != null ? stored : healthOfUnnamedDriver();
  }

  /**
   * Returns the health that is stored for a registered driver with an unreadable name, which may be
   * any driver. Normally there is none, and the result is {@link StorageHealthStatus#ABSENT}.
   */
  private StorageHealthStatus healthOfUnnamedDriver() {
    if (!drivers.contains(UNREADABLE_NAME)) {
      return StorageHealthStatus.ABSENT;
    }
    return storageHealth.getOrDefault(UNREADABLE_NAME, StorageHealthStatus.ABSENT);
  }

  /** Returns whether the storage backend of any registered driver has a condition. */
  boolean hasBackendConditions() {
    return !registeredBackends().values().stream().allMatch(Health::isHealthy);
  }

  /**
   * Returns the stored health of the registered drivers, by driver name. The health of a driver
   * that is no longer registered is omitted, because nothing updates it.
   */
  private Map<String, StorageHealthStatus> registeredBackends() {
    return Maps.filterKeys(storageHealth, drivers::contains);
  }
}
