package io.github.csihealth.testkit.junit;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static java.util.Objects.requireNonNull;

import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A JUnit extension that injects a {@link FakeDriver}, an {@link InMemoryApiServer}, a {@link
 * FakeKubelet}, a {@link FakeCluster} and a {@link ManualClock} as test parameters. Each test gets
 * its own instances, which are closed when it ends.
 *
 * <pre>{@code
 * @ExtendWith(CsiHealthExtension.class)
 * class MyControllerTest {
 *
 *   @Test
 *   void storesUnhealthyVolumesOnTheirPvcs(FakeDriver driver, InMemoryApiServer server) {
 *     // Run your controller against the driver and the server.
 *   }
 * }
 * }</pre>
 *
 * <p>The kubelet belongs to the node {@code node-a}, and connects the injected driver and server.
 * The server and the kubelet use the injected clock, which shows 2026-01-01T00:00:00Z until the
 * test moves it. If a task on the clock's scheduler throws, the test fails when it ends, unless it
 * has read the exception from the task's future.
 *
 * <p>{@code @BeforeEach} and {@code @AfterEach} methods get the same instances as their test.
 * Instances that are injected into a {@code @BeforeAll} method or a constructor are shared by all
 * tests of the class.
 *
 * <p>The server and the kubelet simulate Kubernetes v1.37. For another version, register the
 * extension in a field instead:
 *
 * <pre>{@code
 * @RegisterExtension
 * static final CsiHealthExtension CSI = new CsiHealthExtension(KubernetesVersion.V1_38);
 * }</pre>
 */
public final class CsiHealthExtension implements ParameterResolver {

  /** The initial time of the injected {@link ManualClock}. */
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(CsiHealthExtension.class);

  private static final Set<Class<?>> TYPES =
      Set.of(
          FakeDriver.class,
          InMemoryApiServer.class,
          FakeKubelet.class,
          FakeCluster.class,
          ManualClock.class);

  private final KubernetesVersion version;

  /** Creates an extension that simulates Kubernetes v1.37. */
  public CsiHealthExtension() {
    this(V1_37);
  }

  /** Creates an extension that simulates the given Kubernetes version. */
  public CsiHealthExtension(KubernetesVersion version) {
    this.version = version;
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return TYPES.contains(parameter.getParameter().getType());
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return getOrCreate(parameter.getParameter().getType(), context.getStore(NAMESPACE));
  }

  @SuppressWarnings("deprecation") // JUnit 5 lacks computeIfAbsent.
  private <T> T getOrCreate(Class<T> type, Store store) {
    Resource resource =
        store.getOrComputeIfAbsent(type, key -> create(type, store), Resource.class);
    return type.cast(requireNonNull(resource).value());
  }

  private Resource create(Class<?> type, Store store) {
    if (type == FakeDriver.class) {
      FakeDriver driver = FakeDriver.start();
      return new Resource(driver, driver::close);
    }
    if (type == InMemoryApiServer.class) {
      var server = InMemoryApiServer.start(getOrCreate(ManualClock.class, store), version);
      return new Resource(server, server::close);
    }
    if (type == FakeCluster.class) {
      var cluster = FakeCluster.on(getOrCreate(InMemoryApiServer.class, store));
      return new Resource(cluster, cluster::close);
    }
    if (type == FakeKubelet.class) {
      var driver = getOrCreate(FakeDriver.class, store);
      var server = getOrCreate(InMemoryApiServer.class, store);
      var clock = getOrCreate(ManualClock.class, store);
      var kubelet = FakeKubelet.of("node-a", driver.channel(), server).withClock(clock);
      return new Resource(kubelet, () -> {});
    }
    ManualClock clock = new ManualClock(START).keepingFailuresInFutures();
    return new Resource(clock, clock::assertNoTaskFailed);
  }

  /** An injected instance, which JUnit closes at the end of its test or class. */
  @SuppressWarnings("deprecation") // JUnit before 5.13 closes only a CloseableResource.
  private record Resource(Object value, Runnable closeAction)
      implements Store.CloseableResource, AutoCloseable {

    @Override
    public void close() {
      closeAction.run();
    }
  }
}
