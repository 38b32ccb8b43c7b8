package io.github.csihealth.reconcile.internal.write;

import static io.github.csihealth.reconcile.internal.objects.ResourceVersions.isOlder;

import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BiPredicate;

/**
 * Tracks which copy of an object is the newest. Copies have two sources: <em>observed</em> copies
 * come from a watch or a list, and each successful write has one in its response. A watch lags, so
 * the response is the newest copy until the watch has caught up with it. For example, a patch
 * returns version 8 while the watch still shows version 7. The next patch is planned from version
 * 8.
 *
 * <p>The higher resourceVersion normally wins. There are three exceptions:
 *
 * <ul>
 *   <li>An observed copy with another UID always wins, because the object was recreated.
 *   <li>An observed copy that shows a restore from a backup wins, although its version is lower.
 *   <li>A response wins over an observed copy of the same version if that copy is
 *       <em>incomplete</em>. A Kubernetes client with older API types makes such copies, because it
 *       drops the fields that it does not know.
 * </ul>
 *
 * @param <T> the object
 */
public final class ObjectCopies<T> {
  /**
   * The resourceVersion of the placeholder, which stands for the object until it is observed. It is
   * older than any real one.
   */
  private static final String NO_VERSION = "";

  private record Copy<T>(String version, T object) {}

  private final Timeline time;

  /** For how long after a response it is normal that observed copies are older than it. */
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

  /**
   * Whether an observed copy shows that the cluster was restored from a backup. That is assumed if
   * its version is lower than that of the previous observed copy, and the last response is too long
   * ago for cache lag to explain it.
   */
  private boolean showsRestore(Copy<T> copy) {
    return isOlder(copy.version, observed.version) && cacheLagLeft().isZero();
  }

  /** Whether a copy that was just observed replaces {@link #newest}. */
  private boolean supersedesNewest(Copy<T> fromWatch) {
    boolean isNewestFromWatch = newest.equals(observed);
    if (isNewestFromWatch && fromWatch.version.equals(newest.version)) {
      return true; // The same version was observed twice. Take the later copy.
    }
    return !isAheadOfWatch(newest, fromWatch);
  }

  /** Records the copy in the response to a write. */
  void recordResponse(String version, T object) {
    var response = new Copy<>(version, object);
    newest = isAheadOfWatch(response, observed) ? response : observed;
    respondedAt = time.now();
  }

  /**
   * Whether the candidate is preferable to an observed copy: it has a higher version, or it has the
   * same version and the observed copy is incomplete.
   */
  private boolean isAheadOfWatch(Copy<T> candidate, Copy<T> fromWatch) {
    if (fromWatch.version.equals(candidate.version)) {
      return isIncomplete.test(fromWatch.object, candidate.object);
    }
    return isOlder(fromWatch.version, candidate.version);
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
