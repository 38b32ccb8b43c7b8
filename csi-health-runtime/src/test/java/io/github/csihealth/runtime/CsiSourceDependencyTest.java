package io.github.csihealth.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.HealthPoller;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** What {@link CsiSource} does with and without its optional dependency, csi-health-grpc. */
class CsiSourceDependencyTest {

  @Test
  void withOnlyTheGeneratedClassesTheErrorNamesTheMissingArtifact() throws Exception {
    try (var loader = new RuntimeLoader(CsiSourceDependencyTest::isInGrpcModule)) {
      assertThatThrownBy(loader.newApplication()::get)
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("io.github.csihealth:csi-health-grpc")
          .hasCauseInstanceOf(NoClassDefFoundError.class);
    }
  }

  @Test
  void withTheArtifactASourceIsCreated() throws Exception {
    try (var loader = new RuntimeLoader(name -> false)) {
      assertThat(loader.newApplication().get())
          .isInstanceOf(loader.loadClass(CsiSource.class.getName()));
    }
  }

  private static boolean isInGrpcModule(String className) {
    String root = HealthPoller.class.getPackageName();
    return className.startsWith(root + ".") && !className.startsWith(root + ".v1.");
  }

  /** A user's code. It calls the method directly, because reflection resolves all signatures. */
  public static final class Application implements Supplier<Object> {
    @Override
    public Object get() {
      return CsiSource.of(new UnusedChannel());
    }
  }

  private static final class UnusedChannel extends Channel {
    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      throw new AssertionError("creating a source must not call the driver");
    }

    @Override
    public String authority() {
      return "unused";
    }
  }

  /** Loads its own copy of the runtime and of the application, and hides some other classes. */
  private static final class RuntimeLoader extends URLClassLoader {
    private final Predicate<String> isHidden;

    RuntimeLoader(Predicate<String> isHidden) {
      super(
          new URL[] {locationOf(CsiSource.class), locationOf(Application.class)},
          CsiSource.class.getClassLoader());
      this.isHidden = isHidden;
    }

    private static URL locationOf(Class<?> type) {
      return type.getProtectionDomain().getCodeSource().getLocation();
    }

    Supplier<?> newApplication() throws ReflectiveOperationException {
      return (Supplier<?>) loadClass(Application.class.getName()).getConstructor().newInstance();
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (isHidden.test(name)) {
        throw new ClassNotFoundException(name);
      }
      if (!name.startsWith(CsiSource.class.getPackageName() + ".")) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      return loaded == null ? findClass(name) : loaded;
    }
  }
}
