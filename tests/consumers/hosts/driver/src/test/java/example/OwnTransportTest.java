package example;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.ManagedChannelBuilder;
import io.grpc.ServerBuilder;
import org.junit.jupiter.api.Test;

class OwnTransportTest {
  @Test
  void grpcStillChoosesTheTransportOfTheHost() {
    FakeDriver.start().close(); // The testkit has an embedded transport of its own.
    var server = ServerBuilder.forPort(0);
    assertTrue(server.getClass().getName().startsWith("io.grpc.netty."));
    server.build().shutdownNow();
    // Building is the check, because it throws without a usable transport. Nothing connects.
    ManagedChannelBuilder.forAddress("127.0.0.1", 1).usePlaintext().build().shutdownNow();
  }
}
