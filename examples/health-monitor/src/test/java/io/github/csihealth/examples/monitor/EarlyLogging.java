package io.github.csihealth.examples.monitor;

import org.junit.jupiter.api.extension.Extension;
import org.slf4j.LoggerFactory;

/**
 * Initializes SLF4J before tests run in parallel. If one thread creates a logger while another
 * finishes that initialization, the logger can stay silent forever.
 */
public final class EarlyLogging implements Extension {
  static {
    LoggerFactory.getILoggerFactory();
  }
}
