package io.github.csihealth.csi.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Ordering;
import com.google.common.hash.Hashing;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Stateless page tokens: each volume has one, and volumes are listed in the order of their tokens.
 */
final class VolumeTokens {

  private static final String BY_ID = "from-id:";
  private static final String BY_HASH = "from-sha256:";

  /**
   * CSI's limit for the length of a token. A volume ID has the same limit, so it may not fit after
   * the prefix.
   */
  private static final int MAX_BYTES = 128;

  private record Volume(String token, String id, VolumeHealthReport report) {}

  private static final Ordering<Volume> BY_TOKEN =
      Ordering.from(Comparator.comparing(Volume::token));

  private VolumeTokens() {}

  /**
   * Returns the token of the page that starts with this volume. It has the ID, or a hash if the ID
   * is too long.
   */
  static String of(String volumeId) {
    String token = BY_ID + volumeId;
    return token.getBytes(UTF_8).length <= MAX_BYTES
        ? token
        : BY_HASH + Hashing.sha256().hashString(volumeId, UTF_8);
  }

  /**
   * Returns the first volumes that are not healthy, in the order of their tokens, beginning at
   * {@code start}. An empty {@code start} begins with the first of all.
   *
   * @param limit how many volumes to return at most. Only these are sorted
   */
  static List<Map.Entry<String, VolumeHealthReport>> unhealthyFrom(
      String start, int limit, Map<String, VolumeHealthReport> reports) {
    boolean isValid = start.isEmpty() || start.startsWith(BY_ID) || start.startsWith(BY_HASH);
    if (!isValid) {
      throw ListPages.invalidToken();
    }
    var remaining = new ArrayList<Volume>();
    reports.forEach((volumeId, report) -> {
      if (report.equals(VolumeHealthReport.HEALTHY)) {
        return;
      }
      String token = of(volumeId);
      if (token.compareTo(start) >= 0) {
        remaining.add(new Volume(token, volumeId, report));
      }
    });
    return BY_TOKEN.leastOf(remaining, limit).stream()
        .map(volume -> Map.entry(volume.id(), volume.report()))
        .toList();
  }
}
