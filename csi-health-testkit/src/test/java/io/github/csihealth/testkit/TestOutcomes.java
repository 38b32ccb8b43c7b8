package io.github.csihealth.testkit;

import com.google.common.collect.Maps;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.opentest4j.TestAbortedException;

/** What has happened in dynamic tests, by test name and in the order in which they ran. */
public final class TestOutcomes {

  private final List<String> passed = new ArrayList<>();
  private final Map<String, Throwable> notPassed = new LinkedHashMap<>();

  private TestOutcomes() {}

  /** Runs each test before it takes the next from the stream, as JUnit does. */
  public static TestOutcomes run(Stream<DynamicTest> tests) {
    var outcomes = new TestOutcomes();
    for (Iterator<DynamicTest> iterator = tests.iterator(); iterator.hasNext(); ) {
      DynamicTest test = iterator.next();
      try {
        test.getExecutable().execute();
        outcomes.passed.add(test.getDisplayName());
      } catch (Throwable e) {
        outcomes.notPassed.put(test.getDisplayName(), e);
      }
    }
    return outcomes;
  }

  public List<String> passed() {
    return passed;
  }

  /** Returns both the skips and the failures. */
  public Map<String, Throwable> notPassed() {
    return notPassed;
  }

  public Map<String, Throwable> skips() {
    return Maps.filterValues(notPassed, thrown -> thrown instanceof TestAbortedException);
  }

  public Map<String, Throwable> failures() {
    return Maps.filterValues(notPassed, thrown -> !(thrown instanceof TestAbortedException));
  }
}
