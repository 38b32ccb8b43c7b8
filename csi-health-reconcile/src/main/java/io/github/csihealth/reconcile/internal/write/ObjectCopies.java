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

  /** Either {@link #observed}, or a copy that is ahead of it, which is usually a response. */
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
    var copy = new Copy<>(version, object);
    boolean isRecreated = !observedUid.equals(uid);
    if (isRecreated || showsRestore(copy) || supersedesNewest(copy)) {
      newest = copy;
    }
    uid = observedUid;
    observed = copy;
  }

  /** Whether the version goes back, later than cache lag can explain: a restore from a backup. */
  private boolean showsRestore(Copy<T> copy) {
    return isOlder(copy.version, observed.version) && cacheLagLeft().isZero();
  }

  private boolean supersedesNewest(Copy<T> copy) {
    boolean isNewestFromWatch = newest.equals(observed);
    if (isNewestFromWatch && copy.version.equals(newest.version)) {
      return true; // Completeness is compared only with a response, so the later copy wins.
    }
    return !isAhead(newest, copy);
  }

  /** Records the copy in the response to a write. */
  void recordResponse(String version, T object) {
    var response = new Copy<>(version, object);
    newest = isAhead(response, observed) ? response : observed;
    respondedAt = time.now();
  }

  /** Whether a copy is newer than an observed one, or has the same version and is more complete. */
  private boolean isAhead(Copy<T> copy, Copy<T> observedCopy) {
    if (observedCopy.version.equals(copy.version)) {
      return isIncomplete.test(observedCopy.object, copy.object);
    }
    return isOlder(observedCopy.version, copy.version);
  }

  /** Whether this resourceVersion is newer than that of every copy so far. */
  boolean isNewVersion(String version) {
    return isOlder(newest.version, version);
  }

  /** How much longer it is normal for observed copies to be older than the last response. */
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
