package io.github.csihealth.testkit.internal.backend;

import static io.github.csihealth.testkit.internal.backend.InjectedErrors.failUnlessOk;
import static io.github.csihealth.testkit.internal.backend.InjectedErrors.injected;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.internal.backend.Backend.Mode;
import io.github.csihealth.testkit.internal.paging.GapSpacing;
import io.grpc.Status;
import java.util.List;

/**
 * Responds to the calls of a controller as the current {@link Mode} says. It is not thread-safe;
 * the lock of the {@link Backend} guards it.
 */
final class ModeResponses {
  private final BackendVolumes volumes;
  private final GapSpacing spacing;
  private final ListPages pages;
  private final EmptyListGap gap;
  private final ExpiringTokens expiringTokens = new ExpiringTokens();
  private Mode mode = Mode.NORMAL;

  ModeResponses(BackendVolumes volumes, GapSpacing spacing) {
    this.volumes = volumes;
    this.spacing = spacing;
    pages = new ListPages(volumes);
    gap = new EmptyListGap(spacing);
  }

  /** Changes the mode, and arms its fault if that lasts only for a certain number of lists. */
  void setMode(Mode next) {
    mode = next;
    gap.end();
    expiringTokens.end();
    switch (next) {
      case GAP -> gap.arm(Status.Code.UNAVAILABLE);
      case GAP_NOT_FOUND -> gap.arm(Status.Code.NOT_FOUND);
      case TOKENS_EXPIRE -> expiringTokens.begin();
      default -> {}
    }
  }

  /** Returns to the normal mode, and forgets how often expired tokens have been sent. */
  void reset() {
    setMode(Mode.NORMAL);
    expiringTokens.forgetUses();
  }

  boolean wasExpiredTokenRetriedForEver() {
    return expiringTokens.wasRetriedForEver();
  }

  // ControllerGetVolumeHealth

  ControllerGetVolumeHealthResponse serveGet(String handle) {
    failUnlessOk(gap.statusOfGet());
    failUnlessOk(mode.statusOfGet());
    if (!volumes.contains(handle)) {
      throw injected(Status.NOT_FOUND);
    }
    var response = ControllerGetVolumeHealthResponse.newBuilder();
    if (mode != Mode.EMPTY_GET) {
      response.setVolumeHealth(volumes.toMessage(handle));
    }
    return response.build();
  }

  // ControllerListVolumeHealth

  /** Records that the controller has requested a first page, whether or not that request fails. */
  void recordList() {
    gap.recordList();
    expiringTokens.recordList();
  }

  /** Fails the current RPC if all lists fail in this mode. */
  void failIfListsFail() {
    failUnlessOk(mode.statusOfList());
  }

  /** Returns the entries of a whole list without a fault. */
  List<VolumeHealth> allEntries() {
    return pages.allEntries(mode.layout());
  }

  ControllerListVolumeHealthResponse servePage(String token, int maxEntries) {
    if (gap.isOpen()) {
      spacing.recordGapList();
      return ControllerListVolumeHealthResponse.getDefaultInstance();
    }
    if (token.isEmpty() && expiringTokens.isActive()) {
      return FakeDriver.page(expiringTokens.tokenForCurrentList());
    }
    expiringTokens.abortIfExpired(token);
    ControllerListVolumeHealthResponse page = pages.serve(mode.layout(), token, maxEntries);
    boolean isLastPage = page.getNextToken().isEmpty();
    if (isLastPage) {
      spacing.recordNormalList();
    }
    return page;
  }

  // The vendor API

  boolean isVendorApiDown() {
    return mode == Mode.UNAVAILABLE;
  }

  /**
   * Uses up the gap of {@link Mode#GAP} for a call of the vendor API. That API has no Get that
   * could fail afterwards, so the gap ends with this call.
   *
   * @return whether the call must omit the unhealthy volumes
   */
  boolean takeVendorGap() {
    if (mode != Mode.GAP || !gap.isWaiting()) {
      return false;
    }
    gap.end();
    return true;
  }
}
