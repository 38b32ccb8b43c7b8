package io.github.csihealth.examples.remediator;

import static com.google.common.base.Preconditions.checkArgument;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.runtime.Fabric8;
import java.time.Duration;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;

/** The command line. */
record Flags(boolean isDryRun, Duration settleTime, HeartbeatPolicy heartbeats) {

  private static final String SETTLE_TIME = "--settle-time";
  private static final String HEARTBEAT_NAMESPACE = "--heartbeat-namespace";
  private static final String TRUST_WITHOUT_HEARTBEAT = "--trust-without-heartbeat";
  static final String USAGE =
      "Usage: java -jar remediator.jar [--act | --dry-run] [--settle-time=10m]"
          + " [--heartbeat-namespace=NS]... [--trust-without-heartbeat=DRIVER]...";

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
    Duration settleTime = HealthWatcher.DEFAULT_SETTLE_TIME;
    var namespaces = new HashSet<String>();
    var drivers = new HashSet<String>();
    List<String> all = List.of(args);
    for (Iterator<String> words = all.iterator(); words.hasNext(); ) {
      String word = words.next();
      if (hasName(word, SETTLE_TIME)) {
        settleTime = Consent.parseDuration(SETTLE_TIME, takeValue(word, words));
      } else if (hasName(word, HEARTBEAT_NAMESPACE)) {
        namespaces.add(takeValue(word, words));
      } else if (hasName(word, TRUST_WITHOUT_HEARTBEAT)) {
        drivers.add(takeValue(word, words));
      } else if (!Set.of("--act", "--dry-run").contains(word)) {
        throw new IllegalArgumentException("unknown argument: " + word);
      }
    }
    boolean isDryRun = !all.contains("--act");
    checkArgument(
        isDryRun || !all.contains("--dry-run"), "--act contradicts --dry-run; remove one of them");
    var heartbeats = new HeartbeatPolicy(namespaces, drivers);
    checkArgument(
        isDryRun || !heartbeats.trustsNothing(),
        "--act needs --heartbeat-namespace=<namespace of the health monitor>, so that a running monitor confirms each failure."
            + " If the monitor has no heartbeat, as upstream's sidecar, pass --trust-without-heartbeat=<CSI driver> instead");
    return new Flags(isDryRun, settleTime, heartbeats);
  }

  /** Returns a builder for the watcher that these flags describe. */
  HealthWatcher.Builder watcher(KubernetesClient client) {
    HealthWatcher.Builder builder =
        HealthWatcher.builder(Fabric8.api(client))
            .trustHeartbeatsIn(heartbeats.trustedNamespaces().toArray(String[]::new))
            .settleTime(settleTime)
            .withoutPods();
    heartbeats.driversWithoutHeartbeat().forEach(builder::trustWithoutHeartbeat);
    return builder;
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
