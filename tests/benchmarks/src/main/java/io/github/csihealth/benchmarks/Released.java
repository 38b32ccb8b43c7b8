package io.github.csihealth.benchmarks;

import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Objects;

/** Loads the classes of a release, and the benchmarks on top of them, with the gRPC of today. */
final class Released extends URLClassLoader {

  Released(String commit) throws MalformedURLException {
    super(
        new URL[] {
          jar(commit, "model"),
          jar(commit, "reconcile"),
          jar(commit, "proto"),
          Released.class.getProtectionDomain().getCodeSource().getLocation()
        },
        Released.class.getClassLoader());
  }

  private static URL jar(String commit, String module) throws MalformedURLException {
    String baselines =
        Objects.requireNonNull(
            System.getenv("CSI_HEALTH_BASELINES"),
            "set CSI_HEALTH_BASELINES to the folder that .ci/released/build prints");
    return Path.of(baselines, commit, "csi-health-" + module + ".jar").toUri().toURL();
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      return name.startsWith("io.github.csihealth.")
          ? findClass(name)
          : super.loadClass(name, resolve);
    }
  }
}
