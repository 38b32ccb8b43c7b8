package io.github.csihealth.testkit.internal.backend;

import static io.github.csihealth.testkit.internal.backend.InjectedErrors.injected;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.grpc.Status;

/**
 * Issues list tokens that fail with ABORTED, for {@link Backend.Mode#TOKENS_EXPIRE}. It is not
 * thread-safe; the lock of the backend guards it.
 */
final class ExpiringTokens {
  private static final String PREFIX = "expired-";

  /** How many lists get an expired token before the fault ends. */
  private static final int LISTS = 3;

  /**
   * How often a token is rejected. Then it works, so that the poll of a controller that retries the
   * token for ever still returns to the test.
   */
  private static final int MAX_ABORTS = 50;

  /** How often each expired token has been sent. */
  private final Multiset<String> uses = HashMultiset.create();

  private boolean isActive;
  private int listsBegun;

  /** Gives the next few lists an expired token. */
  void begin() {
    isActive = true;
    listsBegun = 0;
  }

  /** Gives no further list an expired token. The tokens that have been issued keep failing. */
  void end() {
    isActive = false;
  }

  void forgetUses() {
    uses.clear();
  }

  /** Records that the controller has begun a list, and ends the fault after enough lists. */
  void recordList() {
    if (isActive) {
      listsBegun++;
      isActive = listsBegun <= LISTS;
    }
  }

  /** Returns whether the current list gets an expired token. */
  boolean isActive() {
    return isActive;
  }

  /** Returns an expired token. Its numbers only serve to set it apart from earlier tokens. */
  String tokenForCurrentList() {
    return PREFIX + uses.size() + "-" + listsBegun;
  }

  /** If the token is an expired one, counts its use and fails the RPC, up to the limit. */
  void abortIfExpired(String token) {
    if (!token.startsWith(PREFIX)) {
      return;
    }
    uses.add(token);
    if (uses.count(token) <= MAX_ABORTS) {
      throw injected(Status.ABORTED);
    }
  }

  /** Returns whether the controller has retried a token until it worked. */
  boolean wasRetriedForEver() {
    return uses.entrySet().stream().anyMatch(token -> token.getCount() > MAX_ABORTS);
  }
}
