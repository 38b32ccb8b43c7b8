package io.github.csihealth.testkit.internal.backend;

import static io.github.csihealth.testkit.internal.backend.InjectedErrors.injected;

import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Divides the volumes of a {@link Backend} into the pages of ControllerListVolumeHealth. It is not
 * thread-safe; the lock of the backend guards it.
 *
 * <p>The layout can change in the middle of a list, so each token remains valid in every layout:
 *
 * <ul>
 *   <li>{@code after:vol-a} continues with the volumes that follow {@code vol-a}.
 *   <li>{@code vol-a again} returns the entry of {@code vol-a} a second time.
 *   <li>{@code page-2} returns an empty page.
 *   <li>{@code page-3}, like any other token, begins with the first volume.
 * </ul>
 */
final class ListPages {

  /** Which entries a list has, and how they are spread over its pages. */
  enum Layout {
    /** The unhealthy volumes, on pages that are as full as the request allows. */
    PLAIN,
    /** Like {@link #PLAIN}, but with the healthy volumes too. */
    WITH_HEALTHY,
    /** A page with an unrelated volume, an empty page, and then the pages of {@link #PLAIN}. */
    TWO_PAGES_FIRST,
    /** Like {@link #TWO_PAGES_FIRST}, but the third page fails. */
    THIRD_PAGE_FAILS,
    /** One entry per page, and each entry on two pages. */
    EACH_TWICE
  }

  private static final String AFTER_PREFIX = "after:";
  private static final String AGAIN_SUFFIX = " again";
  private static final String SECOND_PAGE = "page-2";
  private static final String THIRD_PAGE = "page-3";

  /** Fills the first page of a paged list with a volume that the cluster does not know. */
  private static final VolumeHealth VOLUME_WITHOUT_PV =
      FakeDriver.health(
          "without-pv",
          FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", /* message= */ ""));

  private final BackendVolumes volumes;

  /**
   * The entries that are to be repeated, by token. An entry keeps the health that it had the first
   * time. If a list said two different things about a volume, a controller might store both.
   */
  private final Map<String, VolumeHealth> entriesToRepeat = new HashMap<>();

  ListPages(BackendVolumes volumes) {
    this.volumes = volumes;
  }

  ControllerListVolumeHealthResponse serve(Layout layout, String token, int maxEntries) {
    boolean hasTwoPagesFirst =
        layout == Layout.TWO_PAGES_FIRST || layout == Layout.THIRD_PAGE_FAILS;
    if (token.isEmpty() && hasTwoPagesFirst) {
      return FakeDriver.page(SECOND_PAGE, VOLUME_WITHOUT_PV);
    }
    if (token.equals(SECOND_PAGE)) {
      return FakeDriver.page(THIRD_PAGE);
    }
    if (layout == Layout.THIRD_PAGE_FAILS) {
      throw injected(Status.INTERNAL);
    }
    VolumeHealth repeated = entriesToRepeat.get(token);
    if (repeated != null) {
      return FakeDriver.page(tokenAfter(repeated), repeated);
    }
    List<VolumeHealth> remaining = entriesFrom(layout, token);
    if (layout == Layout.EACH_TWICE && !remaining.isEmpty()) {
      return serveFirstOfTwoCopies(remaining.get(0));
    }
    return normalPage(remaining, maxEntries);
  }

  private ControllerListVolumeHealthResponse serveFirstOfTwoCopies(VolumeHealth entry) {
    String nextToken = entry.getVolumeId() + AGAIN_SUFFIX;
    entriesToRepeat.put(nextToken, entry);
    return FakeDriver.page(nextToken, entry);
  }

  private static ControllerListVolumeHealthResponse normalPage(
      List<VolumeHealth> remaining, int maxEntries) {
    var page = ControllerListVolumeHealthResponse.newBuilder();
    boolean isUnlimited = maxEntries <= 0;
    if (isUnlimited || remaining.size() <= maxEntries) {
      return page.addAllEntries(remaining).build();
    }
    List<VolumeHealth> entries = remaining.subList(0, maxEntries);
    return page.addAllEntries(entries).setNextToken(tokenAfter(entries.getLast())).build();
  }

  private static String tokenAfter(VolumeHealth entry) {
    return AFTER_PREFIX + entry.getVolumeId();
  }

  /** Returns the entries of a whole list. */
  List<VolumeHealth> allEntries(Layout layout) {
    return entriesFrom(layout, /* token= */ "");
  }

  private List<VolumeHealth> entriesFrom(Layout layout, String token) {
    // The empty string sorts before all handles.
    String lastHandle =
        token.startsWith(AFTER_PREFIX) ? token.substring(AFTER_PREFIX.length()) : "";
    return volumes.asMap().keySet().stream()
        .filter(handle -> handle.compareTo(lastHandle) > 0)
        .map(volumes::toMessage)
        .filter(health -> health.getHealthStatusesCount() > 0 || layout == Layout.WITH_HEALTHY)
        .toList();
  }
}
