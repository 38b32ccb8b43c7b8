package io.github.csihealth.examples.monitor.base;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;

/**
 * Throttles logging: a persistent problem is logged when it first occurs, and then periodically.
 */
public final class LogThrottle {

  private final Cache<String, Boolean> recentlyLogged;

  public LogThrottle(Duration pause) {
    recentlyLogged = CacheBuilder.newBuilder().maximumSize(1000).expireAfterWrite(pause).build();
  }

  /** Whether to log this message now. */
  public boolean isDue(String what) {
    return recentlyLogged.asMap().putIfAbsent(what, true) == null;
  }
}
