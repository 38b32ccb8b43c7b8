package io.github.csihealth.examples.monitor.telemetry;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;

/** Keeps the log short: what stays true is told at first, and then once in a while. */
public final class Reminder {

  private final Cache<String, Boolean> told;

  public Reminder(Duration pause) {
    told = CacheBuilder.newBuilder().maximumSize(1000).expireAfterWrite(pause).build();
  }

  /** Whether to tell this now. */
  public boolean isDue(String what) {
    return told.asMap().putIfAbsent(what, true) == null;
  }
}
