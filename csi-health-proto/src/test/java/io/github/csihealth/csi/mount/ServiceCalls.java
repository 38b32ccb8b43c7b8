package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.internal.calls.SharedCalls;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executor;

/** Calls a source as {@code HealthService} does, except that the call never times out. */
final class ServiceCalls {
  private ServiceCalls() {}

  /** The source can see the executor and the timeout, but no timer enforces the timeout. */
  static VolumeHealthReport callAsService(
      Executor executor, CombinedSource source, Duration timeout) throws Exception {
    var calls =
        new SharedCalls<HealthRequest, VolumeHealthReport>(
            request -> source.get(request)::orElseThrow,
            request -> new SourceThreads.Subject("nodeVolumes", ""),
            new SourceThreads(executor, (future, delay) -> {}));
    return calls.call(new HealthRequest("id", "/target", "", Map.of()), timeout).get();
  }
}
