package io.github.csihealth.examples.monitor.base;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates loggers whose names do not depend on the package of their class. JSON logs show the full
 * name, and users may filter by it.
 */
public final class Loggers {

  private static final String PREFIX = "io.github.csihealth.examples.monitor.";

  private Loggers() {}

  /** Returns the logger of a class of the command line or the sidecar. */
  public static Logger forCommand(Class<?> type) {
    return LoggerFactory.getLogger(PREFIX + "command." + type.getSimpleName());
  }

  /** Returns the logger of a class of the node agent. */
  public static Logger forNodeAgent(Class<?> type) {
    return LoggerFactory.getLogger(PREFIX + "node." + type.getSimpleName());
  }
}
