package io.github.csihealth.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.statistics.Statistics;

/**
 * Generates valid and invalid CSI entries whose messages begin with a tag such as {@code #3#}, by
 * which a property finds them again after any repair. Duplicates share a tag.
 */
public final class TracedFaults {
  private static final int MAX_MESSAGE_LENGTH = 1024;

  private TracedFaults() {}

  /**
   * A fault that a driver has sent.
   *
   * @param status the name of its CSI status, which is also that of the model's constant
   * @param isKnown whether CSI defines the status
   */
  public record Fault(String status, boolean isKnown, String reason, String tag) {
    /** The position of the fault's first entry in the driver's response, which its tag holds. */
    public int indexInResponse() {
      return Integer.parseInt(tag.replace("#", ""));
    }
  }

  public static Arbitrary<List<VolumeHealthEntry>> volumeEntries() {
    return HealthArbitraries.volumeHealth(
            Arbitraries.oneOf(
                HealthArbitraries.volumeConditionLists(),
                HealthArbitraries.invalidVolumeConditionLists()))
        .map(TracedFaults::tagged);
  }

  public static Arbitrary<List<StorageBackendHealth>> storageEntries() {
    return Arbitraries.oneOf(
            HealthArbitraries.nodeStorageResponses(),
            HealthArbitraries.invalidNodeStorageResponses())
        .map(TracedFaults::tagged);
  }

  private static List<VolumeHealthEntry> tagged(VolumeHealth health) {
    List<VolumeHealthEntry> entries = health.getHealthStatusesList();
    var keys = entries.stream().map(entry -> entry.toBuilder().clearMessage().build()).toList();
    return entries.stream()
        .map(entry -> {
          int firstDuplicate = keys.indexOf(entry.toBuilder().clearMessage().build());
          return entry.toBuilder().setMessage(message(firstDuplicate, entry.getMessage())).build();
        })
        .toList();
  }

  private static List<StorageBackendHealth> tagged(NodeGetStorageHealthResponse response) {
    List<StorageBackendHealth> entries = response.getBackendHealthList();
    var keys = entries.stream().map(entry -> entry.toBuilder().clearMessage().build()).toList();
    return entries.stream()
        .map(entry -> {
          int firstDuplicate = keys.indexOf(entry.toBuilder().clearMessage().build());
          return entry.toBuilder().setMessage(message(firstDuplicate, entry.getMessage())).build();
        })
        .toList();
  }

  /** Returns a tag. Only a message of over 1,024 chars is kept after it, and so stays invalid. */
  private static String message(int index, String old) {
    String tag = "#" + index + "#";
    return old.length() > MAX_MESSAGE_LENGTH ? tag + old : tag;
  }

  private static String tagOf(String message) {
    return message.substring(0, message.indexOf('#', 1) + 1);
  }

  /**
   * Returns the sent entries that were not received. Also makes the running property fail if none
   * of its tries loses one.
   */
  public static List<Fault> lostOfVolume(
      List<VolumeHealthEntry> sent, List<VolumeHealthCondition> received) {
    return lost(
        sent.stream().map(TracedFaults::toFault).toList(),
        received.stream().map(found -> found.status().name() + tagOf(found.message())).toList());
  }

  /**
   * Returns the sent entries that were not received. Also makes the running property fail if none
   * of its tries loses one.
   */
  public static List<Fault> lostOfStorage(
      List<StorageBackendHealth> sent, List<StorageHealthCondition> received) {
    return lost(
        sent.stream().map(TracedFaults::toFault).toList(),
        received.stream().map(found -> found.status().name() + tagOf(found.message())).toList());
  }

  private static Fault toFault(VolumeHealthEntry entry) {
    VolumeHealthErrorType status = entry.getStatus();
    boolean isKnown = status != VolumeHealthErrorType.UNRECOGNIZED && entry.getStatusValue() != 0;
    return toFault(status.name(), isKnown, entry.getReason(), entry.getMessage());
  }

  private static Fault toFault(StorageBackendHealth entry) {
    StorageHealthErrorType status = entry.getStatus();
    boolean isKnown = status != StorageHealthErrorType.UNRECOGNIZED && entry.getStatusValue() != 0;
    return toFault(status.name(), isKnown, entry.getReason(), entry.getMessage());
  }

  private static Fault toFault(String status, boolean isKnown, String reason, String message) {
    return new Fault(isKnown ? status : "UNKNOWN", isKnown, reason, tagOf(message));
  }

  private static List<Fault> lost(List<Fault> sent, List<String> statusesWithTags) {
    List<Fault> lost =
        sent.stream()
            .filter(fault -> !statusesWithTags.contains(fault.status() + fault.tag()))
            .toList();
    Statistics.label("lost")
        .collect(!lost.isEmpty())
        .coverage(isLost -> isLost.check(true).count(count -> count > 0));
    return lost;
  }

  /** Asserts that one of the notes contains the text. */
  public static void assertNamed(List<String> notes, String text) {
    assertThat(notes).anyMatch(note -> note.contains(text), text);
  }
}
