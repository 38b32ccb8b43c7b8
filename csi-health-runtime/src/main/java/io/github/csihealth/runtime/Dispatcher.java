package io.github.csihealth.runtime;

import io.github.csihealth.reconcile.HealthController;
import io.github.csihealth.runtime.internal.client.DispatchLoop;
import io.github.csihealth.runtime.internal.client.SupervisedApi;
import io.github.csihealth.runtime.internal.supervision.ProbeResults;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.util.function.Consumer;

/**
 * Sends the requests of a {@link HealthController} when they are due, and passes the responses back
 * to it. A {@link HealthMonitor} has its own dispatcher, so you need this class only if you feed a
 * controller yourself, as in a node agent.
 *
 * <pre>{@code
 * var controller = NodeHealthController.builder("node-1").build();
 * try (var dispatcher = new Dispatcher(controller, api);
 *     var pods =
 *         Informer.builder(api, "/api/v1/pods")
 *             .fieldSelector("spec.nodeName=node-1")
 *             .onChange(dispatcher.waking(controller::observePod))
 *             .onDelete(dispatcher.waking(id -> controller.forgetPod(id.uid())))
 *             .build()) {
 *   pods.start();
 *   dispatcher.start();
 *   // Pass reports to the controller, and call dispatcher.wake().
 * }
 * }</pre>
 *
 * <p>It handles responses in batches, which takes far less CPU than waking up for each one.
 *
 * <p>This class is thread-safe, but can be started only once. It calls the controller on its own
 * thread while your threads pass input, and sends requests concurrently, so the controller and the
 * client must be thread-safe too. {@link #close} waits for the dispatcher's threads, so do not call
 * it from code that they run.
 */
public final class Dispatcher implements AutoCloseable {
  private final Supervisor supervisor = Supervisor.of(Dispatcher.class);
  private final DispatchLoop loop;

  /** Creates a dispatcher, which sends nothing until you call {@link #start}. */
  public Dispatcher(HealthController controller, KubernetesApi api) {
    loop =
        new DispatchLoop(
            controller, new SupervisedApi(api, supervisor), /* mayWrite= */ () -> true, supervisor);
  }

  /** Starts sending requests on background threads, and returns immediately. */
  public void start() {
    loop.start();
  }

  /**
   * Makes the dispatcher check the controller for due requests. Call it after you pass input to the
   * controller.
   */
  public void wake() {
    loop.wake();
  }

  /**
   * Wraps a callback that passes input to the controller, so that {@link #wake} is called after it.
   */
  public <T> Consumer<T> waking(Consumer<T> callback) {
    return loop.waking(callback);
  }

  /**
   * Returns the result for a liveness probe. It fails if the dispatcher's thread has crashed, or if
   * that thread or a request has been stalled for two minutes.
   */
  public ProbeResult liveness() {
    return ProbeResults.of(supervisor.problem());
  }

  /** Stops sending, and waits for the requests in flight, each of which has a timeout. */
  @Override
  public void close() {
    loop.close();
  }
}
