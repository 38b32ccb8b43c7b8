package io.github.csihealth.testkit.support;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;

/** Fails a dynamic test that hangs. JUnit's own timeouts apply only to the factory method. */
public final class DynamicTestTimeout implements InvocationInterceptor {
  private static final Duration DEFAULT_LIMIT = Duration.ofMinutes(10);

  private final Duration limit;

  /** Gives each test ten minutes. */
  public DynamicTestTimeout() {
    this(DEFAULT_LIMIT);
  }

  private DynamicTestTimeout(Duration limit) {
    this.limit = limit;
  }

  /** Gives each test this much time in addition to the ten minutes. */
  public static DynamicTestTimeout extendedBy(Duration extra) {
    return new DynamicTestTimeout(DEFAULT_LIMIT.plus(extra));
  }

  @Override
  public void interceptDynamicTest(
      Invocation<Void> test, DynamicTestInvocationContext invocation, ExtensionContext context) {
    assertTimeoutPreemptively(limit, test::proceed);
  }
}
