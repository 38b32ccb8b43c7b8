package io.github.csihealth.reconcile.internal.write;

import static io.github.csihealth.reconcile.internal.objects.ResourceVersions.isOlder;

import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BiPredicate;

/**
 * Tracks which copy of an object is the newest. Copies have two sources: <em>observed</em> copies
 * come from a watch or a list, and each successful write has one in its response. A watch lags, so
 * the response is the newest copy until the watch has caught up with it.
 *
 * @param <T> the object
 */
public final class ObjectCopies<T> {
  /** The resourceVersion of the placeholder. It is older than any real one. */
  private static final String NO_VERSION = "";

  private record Copy<T>(String version, T object) {}

  private final Timeline time;
  private final Duration maxCacheLag;

  /** Tests whether an observed copy lacks something that a response of the same version has. */
  private final BiPredicate<T, T> isIncomplete;

  private String uid;
  private Copy<T> observed;

  /** Either {@link #observed}, or a response that is newer or more complete. */
  private Copy<T> newest;

  private Instant respondedAt = Instant.MIN;

  ObjectCopies(
      String uid,
      T placeholder,
      Timeline time,
      Duration maxCacheLag,
      BiPredicate<T, T> isIncomplete) {
    this.uid = uid;
    this.time = time;
    this.maxCacheLag = maxCacheLag;
    this.isIncomplete = isIncomplete;
    observed = new Copy<>(NO_VERSION, placeholder);
    newest = observed;
  }

  /** Records a copy from a watch or a list. */
  void recordObserved(String observedUid, String version, T object) {
    // A version that goes back, long after the last response, shows a restore from a backup.
    boolean isRestored = isOlder(version, observed.version) && cacheLagLeft().isZero();
    boolean isRecreated = !observedUid.equals(uid);
    // If one version is observed twice, the second copy wins even if it is less complete. Only a
    // response can prove that an observed copy lacks something.
    boolean isRepeated = version.equals(observed.version) && newest.equals(observed);
    uid = observedUid;
    observed = new Copy<>(version, object);
    if (isRestored || isRecreated || isRepeated || !isAheadOfObserved(newest)) {
      newest = observed;
    }
  }

  /** Records the copy in the response to a write. */
  void recordResponse(String version, T object) {
    var response = new Copy<>(version, object);
    newest = isAheadOfObserved(response) ? response : observed;
    respondedAt = time.now();
  }

  private boolean isAheadOfObserved(Copy<T> copy) {
    if (observed.version.equals(copy.version)) {
      return isIncomplete.test(observed.object, copy.object);
    }
    return isOlder(observed.version, copy.version);
  }

  /** Whether this resourceVersion is newer than that of every copy so far. */
  boolean isNewVersion(String version) {
    return isOlder(newest.version, version);
  }

  /** How much longer the last response takes precedence over an older observed copy. */
  public Duration cacheLagLeft() {
    return time.until(respondedAt.plus(maxCacheLag));
  }

  String uid() {
    return uid;
  }

  public T observed() {
    return observed.object;
  }

  String observedVersion() {
    return observed.version;
  }

  public T newest() {
    return newest.object;
  }

  String newestVersion() {
    return newest.version;
  }
}
