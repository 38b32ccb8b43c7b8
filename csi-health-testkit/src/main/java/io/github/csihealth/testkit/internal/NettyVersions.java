package io.github.csihealth.testkit.internal;

import com.google.common.base.Suppliers;
import com.google.common.collect.Maps;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger.Level;
import java.net.URL;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds a class path with jars of both Netty 4.1 and 4.2. Maven takes the nearest version of each
 * jar whatever its scope, so the testkit's can replace some that a Kubernetes client brings.
 */
public final class NettyVersions {

  /** Not netty-codec: beside a whole Netty 4.2, gRPC works with that of 4.1. */
  private static final String NEEDED_BY_GRPC =
      "netty-(buffer|common|transport|handler|codec-base|codec-http2?)";

  private static final Supplier<Map<String, String>> BY_JAR =
      Suppliers.memoize(NettyVersions::read);
  private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

  private NettyVersions() {}

  /** Fails if gRPC cannot run on these jars. */
  public static void requireUsable() {
    if (problemOf(Maps.filterKeys(BY_JAR.get(), jar -> jar.matches(NEEDED_BY_GRPC))).isPresent()) {
      throw new IllegalStateException(problemOf(BY_JAR.get()).orElseThrow());
    }
    warnIfMixed();
  }

  /** For tests that need no Netty themselves, while the application may. */
  public static void warnIfMixed() {
    if (!HAS_WARNED.getAndSet(true)) {
      problemOf(BY_JAR.get())
          .ifPresent(
              problem ->
                  System.getLogger(NettyVersions.class.getName()).log(Level.WARNING, problem));
    }
  }

  static Optional<String> problemOf(Map<String, String> versionByJar) {
    if (versionByJar.values().stream().map(version -> version.substring(0, 3)).distinct().count()
        < 2) {
      return Optional.empty();
    }
    var jarByVersion = new TreeMap<String, String>();
    versionByJar.forEach((jar, version) -> jarByVersion.putIfAbsent(version, jar + " " + version));
    return Optional.of(
        "The class path mixes versions of Netty (%s). If adding csi-health-testkit caused this, your runtime class path mixes them too. To fix both, import io.netty:netty-bom in <dependencyManagement>, with the version that your project has without the testkit, probably %s. Pin com.fasterxml.jackson:jackson-bom in the same way. With Gradle, use enforcedPlatform."
            .formatted(String.join(", ", jarByVersion.values()), jarByVersion.firstKey()));
  }

  private static Map<String, String> read() {
    var all = new Properties();
    try {
      for (URL file :
          Collections.list(
              NettyVersions.class
                  .getClassLoader()
                  .getResources("META-INF/io.netty.versions.properties"))) {
        try (InputStream content = file.openStream()) {
          all.load(content);
        }
      }
    } catch (IOException e) {
      return Map.of(); // Then it is not known to be mixed.
    }
    // Netty's native helpers have version numbers of their own.
    return all.stringPropertyNames().stream()
        .filter(key -> key.endsWith(".version") && all.getProperty(key).startsWith("4."))
        .collect(
            Collectors.toMap(
                key -> key.replace(".version", ""),
                all::getProperty,
                (one, other) -> one,
                TreeMap::new));
  }
}
