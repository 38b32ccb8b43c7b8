package io.github.csihealth.reconcile;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.common.base.Preconditions;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A patch to send to the API server. {@link Plan#send} does all that is necessary. Who sends it in
 * another way calls {@link #completed} or {@link #failed} afterwards, so that the writer knows how
 * it went. Until then, and for 30 seconds at most, nothing else is written to the claim.
 */
public final class ClaimWrite {

  /** A write that is not answered within this time is given up. */
  static final Duration ANSWER_LIMIT = Duration.ofSeconds(30);

  private final ClaimHealthWriter writer;
  private final Claim claim;
  private final VolumeHealthStatus stored;
  private final VolumeHealthStatus health;
  private final HealthPlace place;
  private final VolumeHealthStatus content;
  private final Instant planned;

  /**
   * A write to one of the places where a claim can store health.
   *
   * @param content the health that this place gets: the same as the claim, or none if it is stored
   *     in the other place now
   */
  ClaimWrite(
      ClaimHealthWriter writer,
      Claim claim,
      VolumeHealthStatus stored,
      VolumeHealthStatus health,
      HealthPlace place,
      VolumeHealthStatus content,
      Instant planned) {
    this.writer = writer;
    this.claim = claim;
    this.stored = stored;
    this.health = health;
    this.place = place;
    this.content = content;
    this.planned = planned;
  }

  /** The path on the API server, for a PATCH request. */
  public String path() {
    String claims = "/api/v1/namespaces/" + claim.namespace() + "/persistentvolumeclaims/";
    return claims + claim.name() + (place == HealthPlace.ANNOTATION ? "" : "/status");
  }

  /** The value of the Content-Type header. */
  public String contentType() {
    return "application/merge-patch+json";
  }

  /** The patch. The API server refuses it if the claim was deleted and created again. */
  public String body() {
    if (place == HealthPlace.STATUS) {
      return HealthPatch.ofClaim(claim, content, KubernetesVersion.V1_38).body();
    }
    var patch = JsonNodeFactory.instance.objectNode();
    var metadata = patch.putObject("metadata").put("uid", claim.uid());
    if (place == HealthPlace.ANNOTATION) {
      HealthAnnotation.of(content, claim.uid()).forEach(metadata.putObject("annotations")::put);
    }
    return patch.toString();
  }

  /** The health that the claim had before. */
  public VolumeHealthStatus stored() {
    return stored;
  }

  /** The health that the claim gets. */
  public VolumeHealthStatus health() {
    return health;
  }

  /**
   * What kind of change this is, for Events and metrics. {@link HealthChange#NONE} if the health
   * only moves between the status and an annotation, or if the patch changes nothing and only asks
   * what the claim stores.
   */
  public HealthChange change() {
    return HealthChange.between(stored, health);
  }

  /**
   * Tells the writer what the API server answered.
   *
   * @param status the HTTP status code
   * @param headers the HTTP headers; only Retry-After is used
   * @return what to do next about the claim
   */
  public Plan completed(int status, Map<String, List<String>> headers, String body) {
    return writer.completed(this, new ApiAnswer(status, headers, body));
  }

  /**
   * Tells the writer that no answer came. The API server may have stored the patch or not.
   *
   * @return what to do next about the claim
   */
  public Plan failed(Throwable cause) {
    return writer.completed(this, ApiAnswer.none(cause));
  }

  /**
   * Whether this only stores Healthy or Unknown. Send it after all other writes.
   *
   * @see ClaimHealthWriter#withExplicitHealth
   */
  public boolean isLowPriority() {
    return place == HealthPlace.STATUS
        && !content.equals(stored)
        && (content.isReportedHealthy() || content.state() == HealthState.UNKNOWN);
  }

  /**
   * Returns a low-priority write unsent, so that it blocks no other. Plan again when you are idle.
   *
   * @throws IllegalStateException if it is not {@linkplain #isLowPriority low-priority}
   */
  public void postpone() {
    Preconditions.checkState(
        isLowPriority(), "only a low-priority write can be postponed; send this one");
    writer.postponed(this);
  }

  Claim claim() {
    return claim;
  }

  Instant planned() {
    return planned;
  }

  HealthPlace place() {
    return place;
  }

  /** What the right to patch is for. */
  String resource() {
    return "persistentvolumeclaims" + (place == HealthPlace.ANNOTATION ? "" : "/status");
  }

  /** Whether this changes nothing, and is sent because the answer to each patch is the claim. */
  boolean isQuestion() {
    return place == HealthPlace.NONE;
  }

  /** Whether the place gets no health. */
  boolean isRemoval() {
    return content.conditions().isEmpty();
  }

  /** Whether the status has no health yet. Only then does a closed feature gate drop the patch. */
  boolean isFirst() {
    return place == HealthPlace.STATUS
        && !isRemoval()
        && claim.healthIn(place).equals(VolumeHealthStatus.ABSENT);
  }

  /** Whether the API server answered with a claim that has the health in this place. */
  boolean isKept(Claim answer) {
    return isRemoval() || !answer.healthIn(place).equals(VolumeHealthStatus.ABSENT);
  }

  /**
   * The next write on the way to a claim whose health is in one place only: first to where it
   * belongs, then away from where it does not. Empty if the claim is so.
   */
  Optional<ClaimWrite> nextStep(boolean belongsInStatus) {
    var home =
        belongsInStatus
            ? to(HealthPlace.STATUS, health)
            : to(HealthPlace.ANNOTATION, AnnotationSpace.fitting(health, claim));
    var other =
        to(
            belongsInStatus ? HealthPlace.ANNOTATION : HealthPlace.STATUS,
            VolumeHealthStatus.ABSENT);
    return Stream.of(home, other).filter(ClaimWrite::changesSomething).findFirst();
  }

  private ClaimWrite to(HealthPlace place, VolumeHealthStatus content) {
    return new ClaimWrite(writer, claim, stored, health, place, content, planned);
  }

  private boolean changesSomething() {
    return (place == HealthPlace.ANNOTATION && isRemoval())
        ? claim.annotations().containsKey(HealthAnnotation.HEALTH) // That of another claim, too.
        : HealthChange.between(claim.healthIn(place), content) != HealthChange.NONE
            || claim.healthIn(place).state() != content.state()
            || (!isRemoval() && !claim.healthIn(place).equals(content));
  }
}
