package io.github.csihealth.testkit.internal.writer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.reconciler.HealthKind;
import io.github.csihealth.testkit.internal.reconciler.StorageKind;
import java.util.List;
import java.util.stream.Stream;

/**
 * The storage health of one driver in the status of a CSINode.
 *
 * @param name the name of the driver
 */
public record CsiNodeTarget(KubernetesVersion version, String name)
    implements Target<StorageHealthCondition> {
  private static final int MAX_NAME_LENGTH = 63;

  @Override
  public HealthKind<StorageHealthCondition> kind() {
    return StorageKind.STORAGE;
  }

  @Override
  public String listField() {
    return "storageHealth";
  }

  /**
   * Prefers names that resemble the driver's name. Unrelated names replace those that are too long
   * to be valid.
   */
  @Override
  public OtherNames otherNames() {
    String withoutLastLabel = name.replaceFirst("\\.[^.]*$", "");
    Stream<String> similar = Stream.of(name + ".cn", "cache." + name, withoutLastLabel);
    Stream<String> unrelated =
        Stream.of("file", "blob", "tape", "pool").map(each -> each + ".example.org");
    List<String> usable =
        Stream.concat(similar, unrelated)
            .filter(other -> !other.equals(name) && other.length() <= MAX_NAME_LENGTH)
            .distinct()
            .toList();
    return OtherNames.firstOf(usable);
  }

  @Override
  public ObjectNode newObject() {
    ObjectNode node = Json.object().put("apiVersion", "storage.k8s.io/v1").put("kind", "CSINode");
    node.withObject("/metadata/annotations").put("example.com/note", "keep");
    return node;
  }

  @Override
  public List<List<Trait>> features() {
    var entries = new HealthEntries<>(this);
    return List.of(nodeNames(), registrations(), entries.otherEntries(), entries.layouts());
  }

  private static List<Trait> nodeNames() {
    return Stream.of("node-1", "ip-192-0-2-1.eu.example.com")
        .map(node ->
            new Trait(
                "the node is " + node, object -> object.withObject("/metadata").put("name", node)))
        .toList();
  }

  private List<Trait> registrations() {
    OtherNames others = otherNames();
    return List.of(
        registered(
            "the driver is the first of several",
            name,
            others.first(),
            others.second(),
            others.third()),
        registered(
            "the driver is the last in spec.drivers",
            others.first(),
            others.second(),
            others.third(),
            name),
        registered("no other driver is registered", name),
        new Trait(
            "the driver has no topology keys and no volume limit",
            node -> register(node, name).retain("name", "nodeID")));
  }

  private static Trait registered(String description, String... drivers) {
    return new Trait(
        description, node -> List.of(drivers).forEach(driver -> register(node, driver)));
  }

  @CanIgnoreReturnValue
  private static ObjectNode register(ObjectNode node, String driver) {
    ObjectNode entry = node.withArray("/spec/drivers").addObject();
    entry.put("name", driver).put("nodeID", "i-0a1b2c");
    entry.putArray("topologyKeys").add("topology.kubernetes.io/zone");
    entry.putObject("allocatable").put("count", 25);
    return entry;
  }

  @Override
  public List<Trait> concurrentWrites() {
    return new HealthEntries<>(this)
        .concurrentWrites(
            registered("registered another driver", otherNames().addedConcurrently()));
  }

  @Override
  public String toJson(String driver, Health<StorageHealthCondition> health) {
    return ((StorageHealthStatus) health).toJson(driver);
  }

  @Override
  public StorageHealthStatus healthIn(JsonNode node) {
    return CsiNode.fromTree(node).storageHealthOf(name);
  }

  @Override
  public String statusPath(JsonNode node) {
    return "/apis/storage.k8s.io/v1/csinodes/" + Json.metadata(node, "name") + "/status";
  }
}
