package io.github.csihealth.reconcile;

import com.google.common.base.Preconditions;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.internal.claims.ClaimPatch;
import io.github.csihealth.reconcile.internal.claims.ClaimWriter;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.util.List;
import java.util.Map;

/**
 * A patch to send to the API server. {@link Plan#send} does all that is necessary. Who sends it in
 * another way calls {@link #completed} or {@link #failed} afterwards, so that the writer knows how
 * it went. Until then, and for 30 seconds at most, nothing else is written to the claim.
 */
public final class ClaimWrite {

  final ClaimWriter writer;
  final ClaimPatch write;
  private final HealthPatch patch;
  private final ClaimHealthWriter owner;

  ClaimWrite(ClaimHealthWriter owner, ClaimWriter writer, ClaimPatch write) {
    this.owner = owner;
    this.writer = writer;
    this.write = write;
    patch = write.patch();
  }

  /** The path on the API server, for a PATCH request. */
  public String path() {
    return patch.path();
  }

  /** The value of the Content-Type header. */
  public String contentType() {
    return patch.contentType();
  }

  /** The patch. The API server refuses it if the claim was deleted and created again. */
  public String body() {
    return patch.body();
  }

  /** The health that the claim had before. */
  public VolumeHealthStatus stored() {
    return write.stored();
  }

  /** The health that the claim gets. */
  public VolumeHealthStatus health() {
    return write.health();
  }

  /**
   * What kind of change this is, for Events and metrics. {@link HealthChange#NONE} if the health
   * only moves between the status and an annotation, or if the patch changes nothing and only asks
   * what the claim stores.
   */
  public HealthChange change() {
    return write.change();
  }

  /**
   * Tells the writer what the API server answered.
   *
   * @param status the HTTP status code
   * @param headers the HTTP headers; only Retry-After is used
   * @return what to do next about the claim
   */
  public Plan completed(int status, Map<String, List<String>> headers, String body) {
    return completed(Response.of(new ApiAnswer(status, headers, body)));
  }

  Plan completed(Response response) {
    return owner.completed(this, response);
  }

  /**
   * Tells the writer that no answer came. The API server may have stored the patch or not.
   *
   * @return what to do next about the claim
   */
  public Plan failed(Throwable cause) {
    return completed(Response.none(cause));
  }

  /**
   * Whether this only stores Healthy or Unknown. Send it after all other writes.
   *
   * @see ClaimHealthWriter#withExplicitHealth
   */
  public boolean isLowPriority() {
    return write.isExplicit();
  }

  /**
   * Returns a low-priority write unsent, so that it blocks no other. Plan again when you are idle.
   *
   * @throws IllegalStateException if it is not {@linkplain #isLowPriority low-priority}
   */
  public void postpone() {
    Preconditions.checkState(
        isLowPriority(), "only a low-priority write can be postponed; send this one");
    owner.postponed(this);
  }
}
