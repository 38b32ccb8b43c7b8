package io.github.csihealth.runtime.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.testing.ManualTicker;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class WatchStateTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final ManualTicker ticker = new ManualTicker();
  private final WatchState state =
      new WatchState(ticker, Duration.ofSeconds(1), Duration.ofSeconds(70));

  private void watch(int seconds, boolean isRejected) {
    state.recordOpen();
    ticker.advance(Duration.ofSeconds(seconds));
    state.recordEnd(isRejected);
  }

  @Test
  void byDefaultAWatchMayBeSilentForSeventySeconds() {
    assertThat(ListWatcher.builder(ApiPaths.CLAIMS).requestOptions().idleLimit()).hasSeconds(70);
  }

  @Test
  void silentWatchesWork() {
    watch(70, false);
    watch(70, false);
    assertThat(state.isWatched(Duration.ofSeconds(1))).isTrue();
    state.recordOpen();
    assertThat(state.isWatched(Duration.ZERO)).isTrue();
  }

  @Test
  void watchesThatOnlySendALateErrorDoNotWork() {
    for (int i = 0; i < 4; i++) {
      watch(20, true);
    }
    state.recordOpen();
    assertThat(state.isOutOfSyncFor(MINUTE)).isTrue();
    ticker.advance(Duration.ofSeconds(40));
    assertThat(state.isWatched(MINUTE)).isFalse();
    ticker.advance(Duration.ofSeconds(1));
    assertThat(state.isWatched(Duration.ZERO)).isTrue();
  }

  @Test
  void aWatchAfterARejectedOneCountsOnceItDeliversAnEvent() {
    watch(20, true);
    state.recordOpen();
    assertThat(state.isWatched(Duration.ZERO)).isFalse();
    state.recordEvent();
    assertThat(state.isWatched(Duration.ZERO)).isTrue();
    ticker.advance(MINUTE);
    state.recordEnd(true);
    assertThat(state.areAcceptedWatchesFailing()).isFalse();
    assertThat(state.isWatched(Duration.ofSeconds(1))).isTrue();
  }

  @Test
  void aServerThatEndsAWatchAtOnceAndThenStopsIsAnOutage() {
    watch(0, false);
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
