package io.github.csihealth.runtime.internal.monitor;

import com.google.common.base.CaseFormat;
import com.google.common.base.Stopwatch;
import io.github.csihealth.runtime.internal.supervision.Durations;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Measures the calls to a driver.
 *
 * @param isAudit tests whether a call belongs to the poller's audit. Such calls fail for the
 *     volumes of other nodes, or without secrets, so they do not count as health calls
 * @param found the volumes for which {@code NOT_FOUND} is a failure. For any other volume, it is
 *     the normal response of a controller plugin that runs on each node. It does not count as a
 *     success either, which would outweigh the failures of that node's own volumes
 * @param onEnd runs when a call has ended
 */
record CallMetrics(
    MetricStore metrics, Predicate<CallOptions> isAudit, FoundVolumes found, Runnable onEnd)
    implements ClientInterceptor {

  /**
   * The methods that count as health calls. Besides the health RPCs, these are their equivalents
   * from before CSI v1.13, and {@code ControllerGetCapabilities}. Each poll begins with that call,
   * so it is the only one that can count as failed while the driver is down.
   */
  private static final Set<String> HEALTH_CALLS =
      Set.of(
          "ControllerGetCapabilities",
          "ControllerListVolumeHealth",
          "ControllerGetVolumeHealth",
          "ListVolumes",
          "ControllerGetVolume");

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      private volatile boolean isForUnseenVolume;

      @Override
      public void sendMessage(Q request) {
        isForUnseenVolume = found.isForUnseenVolume(request);
        super.sendMessage(request);
      }

      @Override
      public void start(Listener<R> listener, Metadata headers) {
        var time = Stopwatch.createStarted();
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                try {
                  onEnd.run();
                  boolean mayBeOnAnotherNode =
                      isForUnseenVolume && status.getCode() == Status.Code.NOT_FOUND;
                  boolean isProbe = !isAudit.test(options) && !mayBeOnAnotherNode;
                  count(method, isProbe, status, Durations.elapsed(time));
                } finally {
                  super.onClose(status, trailers);
                }
              }
            },
            headers);
      }
    };
  }

  private void count(MethodDescriptor<?, ?> method, boolean isProbe, Status status, Duration time) {
    metrics.recordGrpcCall("/" + method.getFullMethodName(), nameInGo(status.getCode()), time);
    String name = method.getBareMethodName();
    if (name != null && HEALTH_CALLS.contains(name) && isProbe) {
      metrics.recordHealthCall(name, status.isOk(), time);
    }
  }

  /** Spells a status code as the CSI sidecars do in Go, such as {@code DeadlineExceeded}. */
  private static String nameInGo(Status.Code code) {
    return switch (code) {
      case OK -> "OK";
      case CANCELLED -> "Canceled";
      default -> CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, code.name());
    };
  }
}
