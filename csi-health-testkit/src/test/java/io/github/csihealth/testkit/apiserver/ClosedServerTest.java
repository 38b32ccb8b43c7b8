package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.Rest.CLAIMS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("The server of another test could get the port that this one frees.")
class ClosedServerTest {

  /** Well below the minute after which the idle threads of a pool exit even without a shutdown. */
  private static final Duration TIME_TO_EXIT = Duration.ofSeconds(30);

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  @Test
  void closedServerFreesItsPortAndThreads() throws InterruptedException {
    rest.get(CLAIMS);
    Rest.Watch watch = rest.watch(CLAIMS + "?watch=true");
    List<Thread> threads = threadsOfTheServer();
    assertThat(threads).isNotEmpty().allMatch(Thread::isDaemon);

    server.close();
    assertThatCode(server::close).doesNotThrowAnyException();

    assertThat(watch.isEnded()).isTrue();
    assertThatThrownBy(() -> rest.trySend("GET", CLAIMS, "", ""))
        .isInstanceOf(ConnectException.class);
    for (Thread thread : threads) {
      thread.join(TIME_TO_EXIT.toMillis());
      assertThat(thread.isAlive()).as("%s is alive", thread.getName()).isFalse();
    }
  }

  private List<Thread> threadsOfTheServer() {
    String prefix = "in-memory-apiserver-" + URI.create(server.url()).getPort() + "-";
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith(prefix))
        .toList();
  }
}
