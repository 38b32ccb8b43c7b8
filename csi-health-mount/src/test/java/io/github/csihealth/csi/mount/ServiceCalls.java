package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.internal.calls.SharedCalls;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Executor;

/** Calls a source as {@code HealthService} does, but no timer ends the call at its timeout. */
final class ServiceCalls {
  private ServiceCalls() {}

  /** The source can see the executor and the timeout, and may stop waiting by itself. */
  static VolumeHealthReport callAsService(
      Executor executor, CombinedSource source, Duration serviceTimeout) throws Exception {
    var calls =
        new SharedCalls<HealthRequest, VolumeHealthReport>(
            // Calls the source now, and returns a Completion that unwraps its report later.
            request -> source.get(request)::orElseThrow,
            request -> new SourceThreads.Subject("nodeVolumes", ""),
            new SourceThreads(executor, (future, delay) -> {}));
    return calls.call(new HealthRequest("id", "/target", "", Map.of()), serviceTimeout).get();
  }
}
