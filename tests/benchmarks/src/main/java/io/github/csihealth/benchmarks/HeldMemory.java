package io.github.csihealth.benchmarks;

import io.github.csihealth.csi.HealthPoller;
import io.grpc.Channel;
import java.util.List;

/** Prints how many bytes a poller holds for each volume between two polls. */
public final class HeldMemory {

  private static final int VOLUMES = 100_000;

  private HeldMemory() {}

  public static void main(String[] args) throws InterruptedException {
    print("unhealthy, from lists", CannedDriver.listing(VOLUMES, false));
    print("healthy, asked one by one", CannedDriver.answering());
  }

  private static void print(String what, Channel driver) throws InterruptedException {
    List<String> ids = CannedDriver.volumeIds(VOLUMES);
    long before = used();
    HealthPoller poller = HealthPoller.on(driver);
    poller.poll(ids, ids);
    long held = used() - before;
    int reports = poller.poll(ids, ids).size(); // It was in use until here.
    System.out.printf("%-28s %d bytes for each of %d volumes%n", what, held / VOLUMES, reports);
  }

  static long used() throws InterruptedException {
    for (int i = 0; i < 4; i++) {
      System.gc();
      Thread.sleep(50);
    }
    Runtime runtime = Runtime.getRuntime();
    return runtime.totalMemory() - runtime.freeMemory();
  }
}
