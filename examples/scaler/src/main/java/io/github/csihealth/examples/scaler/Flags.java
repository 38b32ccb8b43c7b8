package io.github.csihealth.examples.scaler;

import static com.google.common.base.Preconditions.checkArgument;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.runtime.Fabric8;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;

/**
 * The command line.
 *
 * @param trustedNamespaces the namespaces of trusted heartbeat Leases
 * @param driversWithoutHeartbeat the CSI drivers whose health counts without a heartbeat
 */
record Flags(boolean isDryRun, Set<String> trustedNamespaces, Set<String> driversWithoutHeartbeat) {

  private static final String HEARTBEAT_NAMESPACE = "--heartbeat-namespace";
  private static final String TRUST_WITHOUT_HEARTBEAT = "--trust-without-heartbeat";
  private static final String USAGE =
      "Usage: java -jar scaler.jar [--act | --dry-run]"
          + " [--heartbeat-namespace=NS]... [--trust-without-heartbeat=DRIVER]...";

  /** The syntax of a namespace name. */
  private static final String DNS_LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";

  /** The syntax of a CSI driver's name. */
  private static final String DRIVER_NAME = "(?i)[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?";

  static Flags parseOrExit(String... args) {
    if (List.of(args).contains("--help")) {
      System.out.println(USAGE);
      System.exit(0);
    }
    try {
      return parse(args);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage() + "\n" + USAGE);
      System.exit(2);
      throw e; // Not reached, but the compiler does not know that exit never returns.
    }
  }

  static Flags parse(String... args) {
    var namespaces = new HashSet<String>();
    var drivers = new HashSet<String>();
    List<String> all = List.of(args);
    for (Iterator<String> words = all.iterator(); words.hasNext(); ) {
      String word = words.next();
      if (hasName(word, HEARTBEAT_NAMESPACE)) {
        namespaces.add(checkNamespace(takeValue(word, words)));
      } else if (hasName(word, TRUST_WITHOUT_HEARTBEAT)) {
        drivers.add(checkDriver(takeValue(word, words)));
      } else if (!Set.of("--act", "--dry-run").contains(word)) {
        throw new IllegalArgumentException("unknown argument: " + word);
      }
    }
    boolean isDryRun = !all.contains("--act");
    checkArgument(
        isDryRun || !all.contains("--dry-run"), "--act contradicts --dry-run; remove one of them");
    var flags = new Flags(isDryRun, Set.copyOf(namespaces), Set.copyOf(drivers));
    checkArgument(
        isDryRun || !flags.trustsNothing(),
        "--act needs --heartbeat-namespace=<namespace of the health monitor>, so that a running monitor confirms each failure."
            + " If the monitor has no heartbeat, as upstream's sidecar, pass --trust-without-heartbeat=<CSI driver> instead");
    return flags;
  }

  /** Whether neither a namespace nor a driver is trusted, which only a dry run allows. */
  boolean trustsNothing() {
    return trustedNamespaces.isEmpty() && driversWithoutHeartbeat.isEmpty();
  }

  /** Returns a builder for the watcher that these flags describe. */
  HealthWatcher.Builder watcher(KubernetesClient client) {
    HealthWatcher.Builder builder =
        HealthWatcher.builder(Fabric8.api(client))
            .trustHeartbeatsIn(trustedNamespaces.toArray(String[]::new));
    driversWithoutHeartbeat.forEach(builder::trustWithoutHeartbeat);
    return builder;
  }

  private static String checkNamespace(String namespace) {
    checkArgument(
        namespace.matches(DNS_LABEL),
        "--heartbeat-namespace must name one namespace, not \"%s\"",
        namespace);
    return namespace;
  }

  private static String checkDriver(String driver) {
    checkArgument(
        driver.matches(DRIVER_NAME),
        "--trust-without-heartbeat must name one CSI driver, not \"%s\"",
        driver);
    return driver;
  }

  private static boolean hasName(String word, String name) {
    return word.equals(name) || word.startsWith(name + "=");
  }

  /**
   * Returns the value of {@code --flag=value}, or consumes the next word for {@code --flag value}.
   * A missing value is returned as an empty string, which no flag accepts.
   */
  private static String takeValue(String word, Iterator<String> rest) {
    if (word.contains("=")) {
      return word.substring(word.indexOf('=') + 1);
    }
    return rest.hasNext() ? rest.next() : "";
  }
}
