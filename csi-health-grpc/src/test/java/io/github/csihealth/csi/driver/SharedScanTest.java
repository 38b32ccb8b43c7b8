package io.github.csihealth.csi.driver;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.FakeTicker;
import io.github.csihealth.csi.internal.calls.SharedCalls.Completion;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class SharedScanTest {
  @Test
  void aPageThatIsRequestedMoreThanAMinuteLaterGetsANewScan() {
    var ticker = new FakeTicker();
    var source =
        new SourceCalls<Listing>(
            "list",
            request -> Completion.of(Listing.of(ImmutableMap.of())),
            new SourceThreads(Runnable::run),
            Duration.ofDays(1));
    var scan = new SharedScan(source::call, ticker);
    var ofFirstPage = scan.startOrReuse(/* startingToken= */ "");

    ticker.advance(Duration.ofSeconds(60));
    assertThat(scan.startOrReuse("next")).isSameAs(ofFirstPage);

    ticker.advance(Duration.ofNanos(1));
    assertThat(scan.startOrReuse("next")).isNotSameAs(ofFirstPage);
  }
}
