package io.github.csihealth.testkit.internal.backend;

import static io.github.csihealth.testkit.internal.backend.InjectedErrors.failUnlessOk;
import static io.github.csihealth.testkit.internal.backend.InjectedErrors.injected;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.internal.backend.Backend.Mode;
import io.github.csihealth.testkit.internal.backend.ListPages.Layout;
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

  // The settings of the current mode. "Get" is ControllerGetVolumeHealth.
  private Layout layout;
  private Status.Code statusOfList;
  private Status.Code statusOfGet;
  private boolean getOmitsHealth;
  private boolean isVendorApiDown;
  private boolean gapAffectsVendorApi;

  ModeResponses(BackendVolumes volumes, GapSpacing spacing) {
    this.volumes = volumes;
    this.spacing = spacing;
    pages = new ListPages(volumes);
    gap = new EmptyListGap(spacing);
    useNormalSettings();
  }

  /** Changes the mode. Each case sets what differs from the normal mode. */
  void setMode(Mode mode) {
    useNormalSettings();
    gap.end();
    expiringTokens.end();
    switch (mode) {
      case NORMAL -> {}
      case PAGED -> layout = Layout.TWO_PAGES_FIRST;
      case LAST_PAGE_FAILS -> layout = Layout.THIRD_PAGE_FAILS;
      case HEALTHY_LISTED -> layout = Layout.WITH_HEALTHY;
      case REPEATED -> layout = Layout.EACH_TWICE;
      case UNAVAILABLE -> {
        statusOfList = Status.Code.UNAVAILABLE;
        statusOfGet = Status.Code.UNAVAILABLE;
        isVendorApiDown = true;
      }
      case NOT_FOUND -> {
        statusOfList = Status.Code.UNAVAILABLE;
        statusOfGet = Status.Code.NOT_FOUND;
      }
      case EMPTY_GET -> {
        statusOfList = Status.Code.UNAVAILABLE;
        getOmitsHealth = true;
      }
      case GAP -> {
        gap.arm(Status.Code.UNAVAILABLE);
        gapAffectsVendorApi = true;
      }
      case GAP_NOT_FOUND -> gap.arm(Status.Code.NOT_FOUND);
      case TOKENS_EXPIRE -> expiringTokens.begin();
    }
  }

  private void useNormalSettings() {
    layout = Layout.PLAIN;
    statusOfList = Status.Code.OK;
    statusOfGet = Status.Code.OK;
    getOmitsHealth = false;
    isVendorApiDown = false;
    gapAffectsVendorApi = false;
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
    failUnlessOk(statusOfGet);
    if (!volumes.contains(handle)) {
      throw injected(Status.NOT_FOUND);
    }
    var response = ControllerGetVolumeHealthResponse.newBuilder();
    if (!getOmitsHealth) {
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
    failUnlessOk(statusOfList);
  }

  /** Returns the entries of a whole list without a fault. */
  List<VolumeHealth> allEntries() {
    return pages.allEntries(layout);
  }

  ControllerListVolumeHealthResponse servePage(String token, int maxEntries) {
    if (gap.isOpen()) {
      spacing.recordGapInProgress();
      return ControllerListVolumeHealthResponse.getDefaultInstance();
    }
    if (token.isEmpty() && expiringTokens.isActive()) {
      return FakeDriver.page(expiringTokens.tokenForCurrentList());
    }
    expiringTokens.abortIfExpired(token);
    ControllerListVolumeHealthResponse page = pages.serve(layout, token, maxEntries);
    boolean isLastPage = page.getNextToken().isEmpty();
    if (isLastPage) {
      spacing.recordNormalList();
    }
    return page;
  }

  // The vendor API

  boolean isVendorApiDown() {
    return isVendorApiDown;
  }

  /**
   * Uses up the gap of {@link Mode#GAP} for a call of the vendor API. That API has no Get that
   * could fail afterwards, so the gap ends with this call.
   *
   * @return whether the call must omit the unhealthy volumes
   */
  boolean takeVendorGap() {
    if (!gapAffectsVendorApi || !gap.isWaiting()) {
      return false;
    }
    gap.end();
    return true;
  }
}
