package io.github.csihealth.testkit.contract;

/** The independent choices in which correct controllers differ. */
record Habits(ClockReads clock, Source source, AfterError afterError, Baseline baseline) {

  /** When it reads the contract's clock. It takes all other times from the system clock. */
  enum ClockReads {
    IN_EACH_POLL,
    ONLY_TO_WRITE,
    NEVER
  }

  enum Source {
    LIST,
    GET,
    VENDOR_API
  }

  enum AfterError {
    WAITS_FOR_NEXT_POLL,
    RETRIES_AT_ONCE,
    BACKS_OFF
  }

  /** What it compares a report with. */
  enum Baseline {
    STORED_STATUS,
    OWN_MEMORY
  }
}
