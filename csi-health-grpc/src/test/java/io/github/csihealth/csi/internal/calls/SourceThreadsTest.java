package io.github.csihealth.csi.internal.calls;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.internal.calls.SourceThreads.Subject;
import org.junit.jupiter.api.Test;

class SourceThreadsTest {
  private static final Subject LIST = new Subject("list", /* volumeId= */ "");

  private final SourceThreads threads = new SourceThreads(Runnable::run);

  /** A retry is a call for a subject that still holds a thread. */
  @Test
  void retriesLeaveHalfOfAllThreadsToOtherVolumes() throws Exception {
    // First calls take half of all threads.
    for (int i = 0; i < SourceThreads.MAX_FOR_RETRIES; i++) {
      threads.acquire(new Subject("volumes", "vol-" + i));
    }
    assertThatThrownBy(() -> threads.acquire(new Subject("volumes", "vol-0")))
        .as("a retry")
        .hasMessageContaining("limit of 500 threads");

    // First calls for other volumes may take the other half.
    for (int i = SourceThreads.MAX_FOR_RETRIES; i < SourceThreads.MAX_IN_ALL; i++) {
      threads.acquire(new Subject("volumes", "vol-" + i));
    }
    assertThatThrownBy(() -> threads.acquire(LIST)).hasMessageContaining("limit of 1000 threads");

    threads.release(new Subject("volumes", "vol-0"));
    assertThatCode(() -> threads.acquire(LIST)).doesNotThrowAnyException();
  }
}
