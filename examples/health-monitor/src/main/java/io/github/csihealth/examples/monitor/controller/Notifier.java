package io.github.csihealth.examples.monitor.controller;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.common.base.Ascii;
import com.google.common.base.Joiner;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.util.concurrent.MoreExecutors;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.examples.monitor.controller.KnownHealth.News;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import io.github.csihealth.examples.monitor.telemetry.Metrics;
import io.github.csihealth.examples.monitor.telemetry.Reminder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ClaimWrite;
import io.github.csihealth.reconcile.Plan;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells what happens to claims: in the log, by metrics, and by Events on the claims. */
public final class Notifier implements Monitor.Observer, AutoCloseable {

  /** The Events that there are, by their reason. */
  public enum Reason {
    VolumeHealthAbnormal("Warning"),
    VolumeHealthRecovered("Normal"),
    UnknownVolumeHealthCondition("Warning");

    public final String type;

    Reason(String type) {
      this.type = type;
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);

  private final KubernetesClient client;
  private final String source;
  private final Metrics metrics;
  private final Reminder reminder = new Reminder(Duration.ofHours(1));

  /** Whether the API server dropped the last health that was written. */
  private final AtomicBoolean areDropped = new AtomicBoolean();

  /** Sends the Events. If there are too many, the rest is dropped. */
  private final ThreadPoolExecutor sender =
      new ThreadPoolExecutor(1, 1, 0, SECONDS, new ArrayBlockingQueue<>(1000), this::tooMany);

  /** The Events that the API server still has, by claim, reason and conditions. */
  private final Cache<List<String>, Event> sent =
      CacheBuilder.newBuilder().maximumSize(4096).expireAfterAccess(Duration.ofHours(1)).build();

  public Notifier(KubernetesClient client, String driver, Metrics metrics) {
    this.client = client;
    this.source = source(driver);
    this.metrics = metrics;
  }

  /** Who sends the Events about a driver's volumes. */
  public static String source(String driver) {
    return "health-monitor-" + driver;
  }

  @Override
  public void changed(Claim claim, News news) {
    List<String> conditions = names(news.now());
    LOG.info(
        "claim {} has {}",
        name(claim),
        conditions.isEmpty() ? "recovered" : news.now().conditions());
    if (conditions.isEmpty()) {
      publish(claim, Reason.VolumeHealthRecovered, List.of(), "The driver reports no condition");
    } else if (!names(news.before()).containsAll(conditions)) {
      String message = "The driver reports " + Joiner.on(", ").join(news.now().conditions());
      publish(claim, Reason.VolumeHealthAbnormal, conditions, message);
    }
  }

  @Override
  public void written(Claim claim, ClaimWrite write, boolean isKept) {
    if (!isKept) {
      metrics.writesDropped.inc();
    }
    if (areDropped.getAndSet(!isKept) == isKept) {
      LOG.warn(
          isKept
              ? "the API server stores health in the status of claims now"
              : "the API server does not store health in the status of claims, which needs"
                  + " Kubernetes v1.37 and its feature gate CSIVolumeHealth: health is told by"
                  + " Events, metrics and this log, and stored nowhere unless you set"
                  + " --annotate-claims");
    }
  }

  private static List<String> names(VolumeHealthStatus health) {
    return health.conditions().stream()
        .map(condition -> condition.status().value() + "/" + condition.reason())
        .toList();
  }

  @Override
  public void invalid(Claim claim, VolumeHealthReport report) {
    LOG.warn("the report about claim {} is not valid: {}", name(claim), report.problems());
    if (report.isUnknown()) {
      metrics.unknownConditions.inc();
      publish(
          claim,
          Reason.UnknownVolumeHealthCondition,
          List.of(),
          "The driver reports a status that is not known and cannot be stored");
    }
  }

  @Override
  public void polled() {
    metrics.polled();
  }

  @Override
  public void planned(String claim, Plan.Reason reason) {
    switch (reason) {
      case REFUSED, FORBIDDEN, UNAVAILABLE, CLIENT_DROPS_HEALTH -> metrics.unwritten.add(claim);
      case BUSY -> {} // It is not known yet.
      default -> metrics.unwritten.remove(claim);
    }
  }

  private static String name(Claim claim) {
    return claim.namespace() + "/" + claim.name();
  }

  /** Tells it. If it is about the same conditions as before, that Event is counted. */
  private void publish(Claim claim, Reason reason, List<String> conditions, String message) {
    var key = List.of(claim.uid(), reason.name(), conditions.toString());
    String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    sender.execute(
        () -> {
          try {
            publish(key, claim, reason, Ascii.truncate(message, 1024, "..."), now);
          } catch (RuntimeException e) {
            lost(Errors.describe(e));
          }
        });
  }

  private void tooMany(Runnable event, ThreadPoolExecutor executor) {
    if (!executor.isShutdown()) {
      lost("there are more than the API server takes");
    }
  }

  private void lost(String reason) {
    if (reminder.isDue("lost")) {
      LOG.warn("Events are lost, and more may be: {}", reason);
    }
  }

  /** What happens again is counted, as the event recorders of other programs do. */
  private void publish(List<String> key, Claim claim, Reason reason, String message, String now) {
    Event before = sent.getIfPresent(key);
    if (before != null) {
      sent.invalidate(key); // If the API server has forgotten it, the next one is new.
      before.setCount(before.getCount() + 1);
      Map<String, Object> patch =
          Map.of("count", before.getCount(), "lastTimestamp", now, "message", message);
      client
          .resource(before)
          .patch(
              PatchContext.of(PatchType.JSON_MERGE),
              client.getKubernetesSerialization().asJson(patch));
      sent.put(key, before);
      return;
    }
    Event event =
        new EventBuilder()
            .withNewMetadata()
            .withNamespace(claim.namespace())
            .withGenerateName(Ascii.truncate(claim.name(), 200, "") + ".")
            .endMetadata()
            .withNewInvolvedObject()
            .withApiVersion("v1")
            .withKind("PersistentVolumeClaim")
            .withNamespace(claim.namespace())
            .withName(claim.name())
            .withUid(claim.uid())
            .endInvolvedObject()
            .withType(reason.type)
            .withReason(reason.name())
            .withMessage(message)
            .withNewSource()
            .withComponent(source)
            .endSource()
            .withFirstTimestamp(now)
            .withLastTimestamp(now)
            .withCount(1)
            .build();
    Event created = client.resource(event).create();
    created.getMetadata().setManagedFields(List.of()); // They take most of the memory.
    sent.put(key, created);
  }

  /** Gives the Events that wait a moment to be sent. */
  @Override
  public void close() {
    MoreExecutors.shutdownAndAwaitTermination(sender, Duration.ofSeconds(2));
  }
}
