package io.github.csihealth.runtime.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.testing.ManualTicker;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class WatchStateTest {
  private static final Duration SHORTEST_WATCH = Duration.ofSeconds(1);
  private static final Duration IDLE_LIMIT = Duration.ofSeconds(70);
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ManualTicker ticker = new ManualTicker();
  private final WatchState state =
      new WatchState(ticker, SHORTEST_WATCH, /* longestProbation= */ IDLE_LIMIT);

  private void watchUntilItEnds(Duration time) {
    state.recordOpen();
    ticker.advance(time);
    state.recordEnd(/* wasRejected= */ false);
  }

  private void watchUntilAnError(Duration time) {
    state.recordOpen();
    ticker.advance(time);
    state.recordEnd(/* wasRejected= */ true);
  }

  @Test
  void byDefaultAWatchMayBeSilentForSeventySeconds() {
    assertThat(ListWatcher.builder(ApiPaths.CLAIMS).requestOptions().idleLimit()).hasSeconds(70);
  }

  @Test
  void silentWatchesWork() {
    watchUntilItEnds(IDLE_LIMIT);
    watchUntilItEnds(IDLE_LIMIT);
    assertThat(state.isWatched(Duration.ofSeconds(1))).isTrue();
    state.recordOpen();
    assertThat(state.isWatched(Duration.ZERO)).isTrue();
  }

  @Test
  void watchesThatOnlySendALateErrorDoNotWork() {
    Duration untilError = Duration.ofSeconds(20);
    watchUntilAnError(untilError); // The grace period of a minute begins with this error.
    for (int i = 0; i < 3; i++) { // These use it up.
      watchUntilAnError(untilError);
    }
    state.recordOpen();
    assertThat(state.isOutOfSyncFor(MINUTE)).isTrue();
    // The probation lasts twice as long as the failed watch, plus the shortest watch.
    ticker.advance(untilError.multipliedBy(2));
    assertThat(state.isWatched(MINUTE)).isFalse();
    ticker.advance(SHORTEST_WATCH);
    assertThat(state.isWatched(Duration.ZERO)).isTrue();
  }

  @Test
  void aWatchAfterARejectedOneCountsOnceItDeliversAnEvent() {
    watchUntilAnError(Duration.ofSeconds(20));
    state.recordOpen();
    assertThat(state.isWatched(Duration.ZERO)).isFalse();
    state.recordEvent();
    assertThat(state.isWatched(Duration.ZERO)).isTrue();
    ticker.advance(MINUTE);
    state.recordEnd(/* wasRejected= */ true);
    assertThat(state.areAcceptedWatchesFailing()).isFalse();
    assertThat(state.isWatched(Duration.ofSeconds(1))).isTrue();
  }

  @Test
  void aServerThatEndsAWatchAtOnceAndThenStopsIsAnOutage() {
    watchUntilItEnds(Duration.ZERO);
    assertThat(state.areAcceptedWatchesFailing()).isTrue();
    state.recordRefusal();
    assertThat(state.areAcceptedWatchesFailing()).isFalse();
  }

  @Test
  void aListThatMakesProgressIsInSync() {
    ticker.advance(MINUTE);
    assertThat(state.isOutOfSyncFor(MINUTE)).isTrue();
    state.recordListProgress();
    assertThat(state.isOutOfSyncFor(MINUTE)).isFalse();
    assertThat(state.isWatched(MINUTE)).isFalse();
  }
}
