package io.github.csihealth.csi.simulation;

/** The rate limit of a storage API. A rejected request costs nothing. */
final class Quota {
  enum Kind {
    BUCKET_OF_10,
    BUCKET_OF_40,
    WINDOW_OF_1_MINUTE,
    WINDOW_OF_5_MINUTES
  }

  /** An arbitrary offset in minutes, so that windows do not begin together with the polls. */
  private static final double PHASE = 0.283 * Scenario.SEED;

  private final double perMinute;
  private final double capacity;

  /** The minutes after which all tokens return; 0 for a bucket, which refills continuously. */
  private final int window;

  private double tokens;
  private double lastRefill;

  Quota(Kind kind, double perMinute) {
    this.perMinute = perMinute;
    window =
        switch (kind) {
          case WINDOW_OF_1_MINUTE -> 1;
          case WINDOW_OF_5_MINUTES -> 5;
          default -> 0;
        };
    capacity =
        switch (kind) {
          case BUCKET_OF_10 -> 10;
          case BUCKET_OF_40 -> 40;
          default -> perMinute * window;
        };
    tokens = capacity;
  }

  /** Takes a token for one request, and returns whether there was one. */
  boolean tryAcquire(double minute) {
    return tryAcquire(/* requests= */ 1, minute);
  }

  /** Takes a token for each request until none is left, and returns whether all got one. */
  boolean tryAcquire(int requests, double minute) {
    refill(minute);
    int granted = Math.min(requests, (int) tokens);
    tokens -= granted;
    return granted == requests;
  }

  /** Lets another client take all tokens. */
  void exhaust(double minute) {
    refill(minute);
    tokens = 0;
  }

  private void refill(double minute) {
    if (window == 0) {
      tokens = Math.min(capacity, tokens + (minute - lastRefill) * perMinute);
    } else if (Math.floor((minute + PHASE) / window) > Math.floor((lastRefill + PHASE) / window)) {
      tokens = capacity;
    }
    lastRefill = minute;
  }
}
