package io.github.csihealth.reconcile;

import com.google.common.base.Preconditions;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.internal.claims.ClaimPatch;
import io.github.csihealth.reconcile.internal.claims.ClaimWriter;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A patch for one PersistentVolumeClaim (PVC), which a {@link ClaimHealthWriter} wants sent to the
 * API server. Usually you call {@link Plan#sendInline}, which passes it to your {@link PatchSender}
 * and reports the outcome.
 *
 * <p>If you send the patch yourself, for example asynchronously, send {@link #body} to {@link
 * #path} in a PATCH request with the {@link #contentType}. Then report the outcome with {@link
 * #completed(int, Map, String) completed} or {@link #failed failed}. Until you do, but for at most
 * 30 seconds, the writer plans no other patch for this PVC.
 *
 * <p>This class is thread-safe. Any thread may read the patch and report its outcome, such as the
 * callback thread of an asynchronous client. Report only one outcome for each patch.
 */
public final class ClaimWrite {

  private final ClaimHealthWriter owner;
  private final ClaimWriter writer;
  private final ClaimPatch patch;

  /** The path and body of the patch, which are built once. */
  private final HealthPatch request;

  ClaimWrite(ClaimHealthWriter owner, ClaimWriter writer, ClaimPatch patch) {
    this.owner = owner;
    this.writer = writer;
    this.patch = patch;
    request = patch.patch();
  }

  /**
   * Returns the path for the PATCH request, with a leading slash. It is always that of the PVC's
   * status subresource, even for an annotation.
   */
  public String path() {
    return request.path();
  }

  /** Returns the value for the Content-Type header, {@code application/merge-patch+json}. */
  public String contentType() {
    return request.contentType();
  }

  /**
   * Returns the JSON merge patch, to be sent unchanged. It carries the PVC's UID, so the API server
   * rejects it if the PVC was deleted and recreated.
   */
  public String body() {
    return request.body();
  }

  /**
   * Returns the PVC's health before this patch. For a no-op patch, which the writer sends only to
   * read the PVC, this is {@link VolumeHealthStatus#ABSENT}.
   */
  public VolumeHealthStatus stored() {
    return patch.healthBefore();
  }

  /**
   * Returns the PVC's health once this patch is stored. For a no-op patch, which the writer sends
   * only to read the PVC, this is {@link VolumeHealthStatus#ABSENT}.
   */
  public VolumeHealthStatus health() {
    return patch.healthAfter();
  }

  /**
   * Returns how this patch changes the PVC's conditions. Use it for Events and metrics once the
   * next plan has the reason {@link Plan.Reason#STORED}.
   *
   * <p>The result is {@link HealthChange#NONE} if the health only moves between the status and an
   * annotation, if a PVC without conditions is marked {@code Healthy}, or if this is a no-op patch
   * that only reads the PVC.
   */
  public HealthChange change() {
    return patch.change();
  }

  /**
   * Reports the API server's response to the writer. Call this for every response, whatever its
   * status code.
   *
   * @param status the HTTP status code
   * @param headers the HTTP response headers; only Retry-After is used
   * @param body the unmodified response body, from which the writer learns whether the health was
   *     stored or dropped
   * @return the next plan for the PVC, which says whether and when to plan again
   */
  public Plan completed(int status, Map<String, List<String>> headers, String body) {
    return completed(Response.of(new ApiAnswer(status, headers, body)));
  }

  Plan completed(Response response) {
    return owner.completed(writer, patch, response);
  }

  /**
   * Reports to the writer that there was no response, as after a timeout or a connection error. The
   * API server may or may not have stored the patch.
   *
   * @param cause the error, which appears in the next plan's {@link Plan#problem}
   * @return the next plan for the PVC, which says when to retry
   */
  public Plan failed(@Nullable Throwable cause) {
    return completed(Response.none(cause));
  }

  /**
   * Returns whether this patch only stores {@code Healthy} or {@code Unknown}. While other PVCs are
   * waiting to be written, {@link #postpone} it, so that it does not delay adverse conditions.
   *
   * @see ClaimHealthWriter#withExplicitHealth
   */
  public boolean isLowPriority() {
    return patch.isExplicit();
  }

  /**
   * Hands a low-priority patch back to the writer unsent, so that it blocks no other patch. Call
   * this instead of sending it, and plan the PVC again when your controller is idle.
   *
   * @throws IllegalStateException if this patch is not {@linkplain #isLowPriority low-priority}
   */
  public void postpone() {
    Preconditions.checkState(
        isLowPriority(), "only a low-priority write can be postponed; send this one");
    owner.postponed(writer, patch);
  }
}
