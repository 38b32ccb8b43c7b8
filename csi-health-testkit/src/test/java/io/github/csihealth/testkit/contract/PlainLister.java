package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ControllerBug.ABORTED_IS_THE_END;
import static io.github.csihealth.testkit.contract.ControllerBug.A_REPEATED_TOKEN_IS_THE_END;
import static io.github.csihealth.testkit.contract.ControllerBug.A_TIMEOUT_IS_THE_END;
import static io.github.csihealth.testkit.contract.ControllerBug.CLEARS_AFTER_15_FAILED_LISTS;
import static io.github.csihealth.testkit.contract.ControllerBug.ERROR_IS_EMPTY;
import static io.github.csihealth.testkit.contract.ControllerBug.FOLLOWS_A_TOKEN_FOR_EVER;
import static io.github.csihealth.testkit.contract.ControllerBug.LISTS_WITHOUT_DEADLINE;
import static io.github.csihealth.testkit.contract.ControllerBug.REJECTS_REPEATS;
import static io.github.csihealth.testkit.contract.ControllerBug.RETRIES_THE_TOKEN;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_AT_EMPTY_PAGE;
import static io.github.csihealth.testkit.contract.ControllerBug.USES_PARTIAL_LIST;
import static io.github.csihealth.testkit.contract.ControllerBug.USES_PARTIAL_LIST_OF_A_RETRY;

import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** The step in which a {@link PlainController} reads all pages of ControllerListVolumeHealth. */
final class PlainLister {

  private final ControllerGrpc.ControllerBlockingStub driver;
  private final Set<ControllerBug> bugs;
  private final Runnable onFailure;
  private int failuresInARow;

  /** Creates a lister that calls {@code onFailure} after each list that fails. */
  PlainLister(
      ControllerGrpc.ControllerBlockingStub driver, Set<ControllerBug> bugs, Runnable onFailure) {
    this.driver = driver;
    this.bugs = bugs;
    this.onFailure = onFailure;
  }

  /** Returns the listed health by volume handle, or throws if any page fails. */
  Map<String, VolumeHealth> list() {
    return list(bugs.contains(USES_PARTIAL_LIST_OF_A_RETRY) ? 1 : 0);
  }

  private Map<String, VolumeHealth> list(int retries) {
    var listed = new HashMap<String, VolumeHealth>();
    var seenTokens = new HashSet<String>();
    String token = "";
    try {
      do {
        ControllerListVolumeHealthResponse page = page(token);
        for (VolumeHealth entry : page.getEntriesList()) {
          if (bugs.contains(REJECTS_REPEATS) && listed.containsKey(entry.getVolumeId())) {
            throw new IllegalStateException("the volume repeats");
          }
          listed.put(entry.getVolumeId(), entry);
        }
        token = nextToken(page, seenTokens);
      } while (!token.isEmpty());
      failuresInARow = 0;
      return listed;
    } catch (StatusRuntimeException e) {
      failuresInARow++;
      onFailure.run();
      if (bugs.contains(CLEARS_AFTER_15_FAILED_LISTS) && failuresInARow > 15) {
        return Map.of();
      }
      if (retries > 0) {
        return list(retries - 1);
      }
      if (takesForTheEnd(e.getStatus().getCode(), token)) {
        return listed;
      }
      throw e;
    }
  }

  /** Returns the token of the next page, which is empty at the end of the list. */
  private String nextToken(ControllerListVolumeHealthResponse page, Set<String> seenTokens) {
    if (bugs.contains(STOPS_AT_EMPTY_PAGE) && page.getEntriesCount() == 0) {
      return "";
    }
    String token = page.getNextToken();
    if (seenTokens.add(token) || bugs.contains(FOLLOWS_A_TOKEN_FOR_EVER)) {
      return token;
    }
    if (bugs.contains(A_REPEATED_TOKEN_IS_THE_END)) {
      return "";
    }
    throw new IllegalStateException("the token repeats");
  }

  /** Returns whether a bug takes the error of the page with this token for the end of the list. */
  private boolean takesForTheEnd(Status.Code error, String token) {
    if (bugs.contains(USES_PARTIAL_LIST_OF_A_RETRY)) {
      return true;
    }
    if (bugs.contains(A_TIMEOUT_IS_THE_END) && error == Status.Code.DEADLINE_EXCEEDED) {
      return true;
    }
    if (token.isEmpty()) {
      return bugs.contains(ERROR_IS_EMPTY);
    }
    return bugs.contains(error == Status.Code.ABORTED ? ABORTED_IS_THE_END : USES_PARTIAL_LIST);
  }

  private ControllerListVolumeHealthResponse page(String token) {
    var stub =
        bugs.contains(LISTS_WITHOUT_DEADLINE)
            ? driver
            : driver.withDeadlineAfter(1, TimeUnit.MINUTES);
    try {
      return stub.controllerListVolumeHealth(
          ControllerListVolumeHealthRequest.newBuilder()
              .setMaxEntries(2)
              .setStartingToken(token)
              .build());
    } catch (StatusRuntimeException e) {
      if (bugs.contains(RETRIES_THE_TOKEN) && e.getStatus().getCode() == Status.Code.ABORTED) {
        return page(token);
      }
      throw e;
    }
  }
}
